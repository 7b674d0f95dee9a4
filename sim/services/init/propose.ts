/** Explores a project, from its machine file if it has one, and returns what that file would become. Nothing is written. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { givenSecrets } from "../../engine/text/secrets.ts";
import { type Answered, discover, type Discovery } from "./discover.ts";
import { type Draft, InitError, isFile, type Variables } from "./draft.ts";
import { type Change, merge } from "./existing/merge.ts";
import { type Existing, readExisting } from "./existing/read-existing.ts";
import { machineFile } from "./machine-file.ts";
import type { CacheMaker } from "./observe/boot.ts";
import { requireInstalled } from "./project/manifest.ts";
import { readProject } from "./project/read-project.ts";
import { type Answers, BlockedError } from "./questions.ts";
import { secretVariables, withoutSecrets } from "./secret-answers.ts";

export interface Request {
  /** The folder of the machine file. */
  readonly root: string;
  /** Its name. By default that of the project. */
  readonly file: string | undefined;
  /** The program that clients call, absolute. By default it is looked for. */
  readonly entry: string | undefined;
  readonly answers: Answers;
  readonly cache: CacheMaker;
  readonly onBoot: (count: number) => void;
}

export interface Proposal {
  readonly file: string;
  /** The files that were read. */
  readonly read: readonly string[];
  readonly discovery: Discovery;
  /** Undefined if there is no machine file yet. */
  readonly before: string | undefined;
  readonly text: string;
  readonly changes: readonly Change[];
  /** What the text refers to, for `keepSecrets`. */
  readonly secrets: Variables;
}

/** @throws InitError, BlockedError, UnreadableError; SystemFileError and ProgramError for a machine file that cannot be read */
export async function propose(request: Request): Promise<Proposal> {
  const { root, answers, cache, onBoot } = request;
  const { file, project, read } = locate(request);
  const path = join(root, file);
  const { existing, draft } = isFile(path) ? await readExisting(path, project) : { existing: undefined, draft: project as Draft };
  const [app] = draft.apps;
  requireInstalled(app.folder);
  givenSecrets.note(draft.apps.map(({ secrets }) => secrets));
  for (const value of Object.values({ ...secretVariables(answers), ...answers.header }))
    givenSecrets.add(value);
  givenSecrets.note(answers.header);
  if (answers.account !== undefined) givenSecrets.add(answers.account.password);
  app.fixed = { ...app.fixed, ...answers.env };
  Object.assign(app.env, answers.env);

  const discovery = await discover(draft, { file: path, cache, existing }, answeredIn(answers), onBoot);
  const { discovery: plain, secrets } = withoutSecrets(discovery, answers);
  const written =
    existing === undefined ? { text: machineFile(file, plain), changes: [] } : merged(file, existing, plain);
  return {
    file,
    read: existing === undefined ? read : [file],
    discovery,
    before: existing?.text,
    secrets,
    ...written,
  };
}

/** A machine file is enough to go on, also if the project's files do not lead to a program. */
function locate({ root, file, entry, answers }: Request): {
  file: string;
  project: Draft | undefined;
  read: string[];
} {
  try {
    const { draft, read, file: usual } = readProject(root, entry, answers);
    return { file: file ?? usual, project: draft, read };
  } catch (error) {
    const isNamed = (entry ?? answers.package) !== undefined;
    const [only, other] =
      file === undefined
        ? readdirSync(root).filter((name) => !isNamed && /\.sim\.[cm]?[jt]s$/.test(name))
        : [file];
    const isOfProject = error instanceof InitError || error instanceof BlockedError;
    if (
      !isOfProject ||
      answers.build !== undefined ||
      only === undefined ||
      other !== undefined ||
      !isFile(join(root, only))
    )
      throw error;
    return { file: only, project: undefined, read: [] };
  }
}

function answeredIn({ account, header }: Answers): Answered {
  return {
    account: account && {
      [account.user.includes("@") ? "email" : "name"]: account.user,
      password: account.password,
    },
    headers: header,
    signIn: undefined,
  };
}

function merged(
  file: string,
  { text, base, operations }: Existing,
  discovery: Discovery,
): Pick<Proposal, "text" | "changes"> {
  const { api } = discovery;
  const { table = api?.table ?? {}, exclude = [] } = operations ?? {};
  const before = {
    draft: base,
    problem: undefined,
    api: api && operations && { ...api, table, exclude, login: undefined },
  };
  return merge(file, {
    own: text,
    base: machineFile(file, before, false),
    next: machineFile(file, discovery, false),
    replacesOperations: operations === undefined && api !== undefined && api.count > 0,
  });
}
