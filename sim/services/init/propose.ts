/**
 * Explores a project, starting from its machine file if it has one, and returns the file's proposed text
 * without writing it.
 */
import { readdirSync } from "node:fs";
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import { givenSecrets } from "../../engine/text/secrets.ts";
import { forgetOwnCode } from "../nodejs/program/module-code.ts";
import { ProgramError } from "../nodejs/program/program-error.ts";
import { WorkloadError } from "../workloads/generated-workload.ts";
import { matching } from "../workloads/openapi/load-openapi.ts";
import type { Route } from "../workloads/openapi/routes.ts";
import { isWriteKind } from "../workloads/request-names.ts";
import type * as Readers from "../workloads/recorded/read-script.ts";
import { stemOf } from "./code-text.ts";
import { discover, type Discovery } from "./discover.ts";
import { type Draft, InitError, isFile, startVariables, textAt, type Variables } from "./draft.ts";
import { type Change, loginCodeOf, merge } from "./existing/merge.ts";
import { type Existing, readExisting } from "./existing/read-existing.ts";
import { withStubMark } from "./existing/stub.ts";
import type { Answered } from "./explorer.ts";
import { variablesForAccount } from "./first-account.ts";
import { machineFile, usualPortOf } from "./machine-file.ts";
import { changesAccount } from "./observe/account-routes.ts";
import type { CacheMaker } from "./observe/boot.ts";
import { type GivenOperations, routesOfTable, tablePathOf } from "./observe/given-operations.ts";
import { keptSecrets } from "./private-files.ts";
import { sourcesOfDraft } from "./project/draft-sources.ts";
import { requireInstalled } from "./project/manifest.ts";
import { readProject } from "./project/read-project.ts";
import { type Answers, BlockedError } from "./questions.ts";
import { secretVariables, withoutSecrets } from "./secret-answers.ts";
import { accountVariables, setupOf } from "./setup-answer.ts";
import { join, resolve } from "../nodejs/host/paths.ts";

export interface InitRequest {
  /** The folder that contains the machine file. */
  readonly root: string;
  /** The machine file's name. By default it is derived from the project's name. */
  readonly file: string | undefined;
  /** The absolute path of the program that clients call. If omitted, it is detected. */
  readonly entry: string | undefined;
  readonly answers: Answers;
  readonly cache: CacheMaker;
  readonly onBoot: (count: number) => void;
}

export interface Proposal {
  readonly file: string;
  readonly read: readonly string[];
  readonly discovery: Discovery;
  /** The machine file's current text, or undefined if there is no file yet. */
  readonly before: string | undefined;
  readonly text: string;
  readonly changes: readonly Change[];
  /** The secrets that the proposed text refers to, to be stored with `keepSecrets`. */
  readonly secrets: Variables;
  /** The request file to write next to the machine file: a recording with its secrets removed. */
  readonly requests: { readonly file: string; readonly text: string; readonly values: string } | undefined;
}

/**
 * Boots and explores the project, and returns the proposed machine file.
 * @throws InitError, BlockedError or UnreadableError; SystemFileError or ProgramError if the machine file
 * cannot be read
 */
export async function propose(request: InitRequest): Promise<Proposal> {
  const { root, cache, onBoot } = request;
  let { answers } = request;
  forgetOwnCode();
  const answered = await answeredIn(answers);
  const { file, project, read } = locate(request);
  const path = join(root, file);
  const { existing, draft } = isFile(path)
    ? await readExisting(path, project)
    : { existing: undefined, draft: project as Draft };
  // After a build, the project's entry point may be a different file.
  if (answers.build !== undefined && project !== undefined)
    draft.apps[0].launch = { ...draft.apps[0].launch, program: project.apps[0].launch.program };
  const [app] = draft.apps;
  requireInstalled(app.folder);
  if (answers.account !== undefined)
    answers = { ...answers, env: { ...variablesForAccount(app, answers.account), ...answers.env } };
  givenSecrets.note(draft.apps.map(({ secrets }) => secrets));
  const headers = { ...answered.headers, ...answered.likelyHeaders };
  givenSecrets.note(headers);
  for (const value of Object.values({ ...secretVariables(answers), ...answered.headers }))
    givenSecrets.add(value);
  if (answered.account !== undefined) givenSecrets.add(answered.account.password);
  app.fixed = { ...app.fixed, ...answers.env };
  Object.assign(app.env, answers.env);

  const account = accountVariables(answers, answered.recording?.variables, existing);
  if (answers.setup !== undefined) draft.setup = setupOf(draft, answers, account, existing);

  const example =
    answers.curl === undefined
      ? undefined
      : (await import("./example-request.ts")).exampleOf(answers.curl, sourcesOfDraft(draft));
  const setting = { file: path, cache, existing, port: answers.port };
  const found = await discover(draft, setting, { ...answered, example }, onBoot).catch(
    (error: unknown): Discovery => {
      if (!(error instanceof ProgramError || error instanceof SystemFileError)) throw error;
      return { draft, api: undefined, problem: error.message, isUnloadable: true };
    },
  );
  const { discovery, requests, variables } = await withRecording(found, answers.from, file, existing);
  const { discovery: plain, secrets } = withoutSecrets(discovery, answers, {
    ofRecording: variables,
    account,
    kept: keptSecrets(root, file),
  });
  const written =
    existing === undefined
      ? { text: machineFile(file, plain), changes: [] }
      : merged(file, existing, plain, {
          hasNewRecording: requests !== undefined,
          hasNewPort: answers.port !== undefined,
        });
  return {
    file,
    read: existing === undefined ? read : [file],
    discovery,
    before: existing?.text,
    secrets,
    requests,
    ...written,
    text: withStubMark(written.text, existing?.text, discovery.api === undefined),
  };
}

/**
 * Reads the project. If its files do not lead to a program, an existing machine file is enough to continue.
 */
function locate({ root, file, entry, answers }: InitRequest): {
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
    if (!isOfProject || answers.build !== undefined) throw error;
    if (only === undefined || other !== undefined || !isFile(join(root, only))) throw error;
    return { file: only, project: undefined, read: [] };
  }
}

/**
 * Parses the user's `--account`, `--header`, `--curl` and `--from`, so that mistakes are reported before
 * anything boots.
 */
async function answeredIn({ account, header, curl, from }: Answers): Promise<Omit<Answered, "example">> {
  const example = curl === undefined ? undefined : (await import("./example-request.ts")).exampleOf(curl);
  const { signIn } = example ?? {};
  const named = account && {
    [account.user.includes("@") ? "email" : "name"]: account.user,
    password: account.password,
  };
  const script =
    from === undefined ? undefined : await readOrSay(({ readScript }) => readScript(from, { name: from }));
  // If the curl command is a sign-in, drop its cookies and CSRF tokens, which belong to another session.
  const likely = Object.entries(example?.headers ?? {}).filter(
    ([name]) => !signIn || !/cookie|[cx]srf/.test(name),
  );
  return {
    account: signIn?.account ?? named,
    headers: header,
    likelyHeaders: likely.length === 0 ? undefined : Object.fromEntries(likely),
    signIn,
    recording: script && {
      path: resolve(from ?? ""),
      variables: Object.fromEntries(script.variables),
      hasSignIn: script.steps.some(({ isSignIn }) => isSignIn),
    },
  };
}

/**
 * Imports the recording parsers lazily, since only `--from` needs them, and reports their errors as
 * `InitError`.
 */
async function readOrSay<T>(read: (readers: typeof Readers) => Promise<T>): Promise<T> {
  try {
    return await read(await import("../workloads/recorded/read-script.ts"));
  } catch (error) {
    throw error instanceof WorkloadError ? new InitError(`--from ${error.message}`) : error;
  }
}

/**
 * Returns the writing routes in the machine file's table, except excluded ones and those that could end the
 * user's session.
 */
function callableIn(given: GivenOperations | undefined): Route[] {
  const { table = {}, exclude = [] } = given ?? {};
  const all = routesOfTable(table, tablePathOf(given));
  const unwanted = new Set(exclude.flatMap((pattern) => matching(all, pattern)));
  return all.filter((route) => isWriteKind(route.label) && !unwanted.has(route) && !changesAccount(route));
}

/**
 * Builds the operations to test from a recording and the known routes. An existing file of requests is never
 * overwritten.
 */
async function withRecording(
  discovery: Discovery,
  from: string | undefined,
  machineFileName: string,
  existing: Existing | undefined,
): Promise<Pick<Proposal, "discovery" | "requests"> & { variables?: Readonly<Variables> }> {
  const { draft, api } = discovery;
  if (from !== undefined && api === undefined)
    draft.notes.add(`${from} is not used yet: name it again once the program starts`);
  if (from === undefined || api?.recorded === undefined) return { discovery, requests: undefined };
  const env = startVariables(draft.apps[0]);
  const known = { callable: callableIn(existing?.operations), writing: api.recorded.writing ?? [] };
  const { text, values, variables, notes } = await readOrSay(({ requestsFileOf }) =>
    requestsFileOf(
      from,
      { name: from, env, sources: () => sourcesOfDraft(draft, resolve(from), true) },
      known,
    ),
  );
  for (const note of notes) draft.notes.add(`${from}: ${note}`);
  const stem = stemOf(machineFileName);
  const isTaken = (path: string): boolean => (textAt(path) ?? text) !== text;
  let file = `${stem}.requests.yaml`;
  for (let count = 2; isTaken(join(draft.root, file)); count++) file = `${stem}.requests-${count}.yaml`;
  const { login } = api;
  const isOwn =
    existing !== undefined &&
    login !== undefined &&
    (login.settings ?? login.headers ?? login.problem) === undefined;
  return {
    discovery: {
      ...discovery,
      api: {
        ...api,
        recorded: { ...api.recorded, source: `./${file}` },
        login: isOwn ? { ...login, code: loginCodeOf(machineFileName, existing.text) } : login,
      },
    },
    requests: { file, text, values },
    variables: Object.fromEntries(Object.entries(variables).filter(([, value]) => value !== "")),
  };
}

function merged(
  file: string,
  { text, base, operations }: Existing,
  discovery: Discovery,
  { hasNewRecording, hasNewPort }: { readonly hasNewRecording: boolean; readonly hasNewPort: boolean },
): Pick<Proposal, "text" | "changes"> {
  const { api } = discovery;
  const { table = api?.table ?? {}, exclude = [], bodies = {}, ids = {} } = operations ?? {};
  const before = {
    draft: base,
    problem: undefined,
    api: api &&
      operations && {
        ...api,
        ...(operations.port !== undefined && { port: operations.port, namesPort: true }),
        ...(operations.port === undefined && hasNewPort && { port: usualPortOf(base) }),
        table,
        exclude,
        bodies,
        ids,
        login: undefined,
        ...(api.recorded && { recorded: { variables: {}, isPrivate: false } }),
      },
  };
  return merge(file, {
    own: text,
    base: machineFile(file, before, false),
    next: machineFile(
      file,
      { ...discovery, api: api && { ...api, namesPort: operations?.port !== undefined } },
      false,
    ),
    replaced:
      hasNewRecording || (operations === undefined && api !== undefined && api.count > 0)
        ? ["operations"]
        : [],
  });
}
