/**
 * Explores the first program's API in each boot, by replaying a recording or by using hints from the project
 * and the user.
 */
import { memoized } from "../../engine/kernel/collections.ts";
import { isAbsolute } from "../nodejs/host/paths.ts";
import { mayUseGraphql, textsIn } from "../nodejs/program/sources.ts";
import type { OpenapiSettings } from "../workloads/declarations.ts";
import type { Client } from "../workloads/generated-workload.ts";
import { type App, type Draft, pathFrom, publicVariables, startVariables, type Variables } from "./draft.ts";
import type { ExampleRequest } from "./example-request.ts";
import { accountsInVariables } from "./first-account.ts";
import type { RequestWatch } from "./observe/body-reads.ts";
import type { BootInputs, Visit } from "./observe/boot.ts";
import { createCaller } from "./observe/caller.ts";
import { choosePort } from "./observe/choose-port.ts";
import { type Description, descriptionFiles, tryDescription } from "./observe/descriptions.ts";
import { type Api, exploreApi, type Leads, waitUntilReady } from "./observe/explore-api.ts";
import type { Frameworks } from "./observe/frameworks.ts";
import { libraryWrites } from "./observe/library-routes.ts";
import type { LoginLeads } from "./observe/login-search.ts";
import { writingRoutes } from "./observe/registered.ts";
import { loaderOf, type RecordingToReplay, replayRecording, userOf } from "./observe/replay-recording.ts";
import { seededAccounts, type Seeds } from "./observe/seeded-accounts.ts";
import { collectionsIn } from "./project/collections.ts";
import { sourcesOfDraft } from "./project/draft-sources.ts";

const PATHS_MAX = 50;

/** The credentials, example request and recording that the user gave to `init` as flags or at its prompts. */
export interface Answered extends Pick<LoginLeads, "account" | "headers" | "likelyHeaders" | "signIn"> {
  readonly example: ExampleRequest | undefined;
  /** The recording to replay. Its path is absolute. */
  readonly recording:
    | { readonly path: string; readonly hasSignIn: boolean; readonly variables: Readonly<Variables> }
    | undefined;
}

function readSources(program: string, healthPath = "") {
  const texts = isAbsolute(program) ? textsIn(program) : [];
  const paths = [healthPath, ...texts]
    .flatMap((text) => /^(?:[A-Z]+ )?(\/[\w:/-]+)$/.exec(text)?.[1] ?? [])
    .slice(0, PATHS_MAX);
  return { texts, paths, hasGraphql: isAbsolute(program) && mayUseGraphql(program) };
}

export async function createExplorer(draft: Draft, inputs: BootInputs, answered: Answered) {
  const { file, existing } = inputs;
  const [{ name, folder, healthPath }] = draft.apps;
  const descriptions: Description[] = [];
  for (const path of descriptionFiles(folder).map((each) => pathFrom(draft.root, each)))
    descriptions.push(...tryDescription(path, path, file, draft.notes));
  const sources = new Map<string, ReturnType<typeof readSources>>();
  /**
   * Memoized by program path, because a launcher script may later be replaced with the program that it
   * starts.
   */
  const sourcesOf = ({ launch: { program } }: App) =>
    memoized(sources, program, () => readSources(program, healthPath));

  const learned: Leads["learned"] = new Map();
  const inGit = sourcesOfDraft(draft);
  function loginLeads({ declared }: Client, seeds: Seeds): LoginLeads {
    const [app] = draft.apps;
    const isPublic = (text: string): boolean =>
      Object.values(publicVariables(app)).includes(text) || inGit.has(text);
    const accounts = [...accountsInVariables(app), ...seededAccounts(seeds, sourcesOf(app).texts, isPublic)];
    const { account } = answered;
    const mail = draft.backends.find(({ settings }) => settings.mailboxPort !== undefined);
    const own = Object.entries(declared).find(([key]) => key.startsWith("$"))?.[1] as
      OpenapiSettings | undefined;
    return {
      ...answered,
      own: own?.login,
      account: account && {
        ...account,
        isPrivate: !accounts.some(
          ({ email, name, password }) =>
            password === account.password && [email, name].includes(account.email ?? account.name ?? ""),
        ),
      },
      accounts,
      variables: publicVariables(draft.apps[0]),
      texts: sourcesOf(draft.apps[0]).texts,
      mailbox: mail && `${mail.name}:${mail.settings.mailboxPort}`,
    };
  }

  const { source, host } = answered.recording
    ? { source: answered.recording.path, host: undefined }
    : (existing?.recorded ?? {});
  const { load, script } = typeof source === "string" ? await loaderOf({ source, host }, file, draft) : {};
  const collections = source === undefined ? collectionsIn(draft.root) : [];
  for (const path of collections)
    draft.notes.add(`${path} is a Postman collection: to send its requests, give it with --from`);
  const user = script && userOf(script);
  const isPortOpen =
    inputs.port === undefined && (existing?.operations === undefined || answered.recording !== undefined);

  /**
   * Returns the function that explores the API in the next boot. Reads the sources now, since a running
   * simulation cannot wait for files.
   */
  function forNextBoot(reads: RequestWatch, notes: Set<string>): Visit<Api> {
    const { paths, hasGraphql } = sourcesOf(draft.apps[0]);
    return async (client, seen, usual, seeds) => {
      const requests = script?.steps ?? seen.frameworks?.routes() ?? [];
      const port = isPortOpen ? await choosePort(client, { machine: name, usual }, seen, requests) : usual;
      if (port === undefined) return undefined;
      const leads = {
        file,
        descriptions,
        paths,
        healthPath,
        usesGraphql: hasGraphql,
        notes,
        frameworks: () => seen.frameworks as Frameworks,
        login: loginLeads(client, seeds),
        given: existing?.operations,
        example: answered.example,
        learned,
        isForLogin: load !== undefined,
      };
      const caller = createCaller(client, name, port, reads);
      const { recording } = answered;
      const { $recorded } = client.declared as { readonly $recorded?: RecordingToReplay["settings"] };
      const settings = recording === undefined ? $recorded : { source: recording.path };
      if (settings === undefined || load === undefined) return exploreApi(caller, leads);
      // Probe the API only if a login is needed, since probing could create the accounts that the recording
      // signs up.
      const needsLogin = recording?.hasSignIn === false || answered.headers !== undefined;
      const { login } = needsLogin ? await exploreApi(caller, leads) : { login: undefined };
      await waitUntilReady(caller, healthPath);
      const env = startVariables(draft.apps[0]);
      const replayed = {
        settings,
        isGiven: recording === undefined,
        file,
        machine: name,
        env,
        load,
        user,
        writing() {
          const routes = leads.frameworks().routes();
          const ofLibraries = libraryWrites(routes);
          if (ofLibraries !== undefined) notes.add(`not counted: ${ofLibraries}`);
          return writingRoutes(routes);
        },
      };
      return replayRecording(caller, replayed, leads.login, login);
    };
  }
  return { script, user, collections, forNextBoot };
}
