/**
 * Replays a recording against a booted program, to reveal which services it calls and whether the recorded
 * account exists.
 */
import {
  type Client,
  type GeneratedWorkload,
  type Outcome,
  type WorkloadContext,
  WorkloadError,
} from "../../workloads/generated-workload.ts";
import type { Script } from "../../workloads/recorded/script/to-script.ts";
import { type Draft, startVariables, type Variables } from "../draft.ts";
import { sourcesOfDraft } from "../project/draft-sources.ts";
import type { KnownAccount } from "./account-routes.ts";
import type { Caller } from "./caller.ts";
import type { Api } from "./explore-api.ts";
import { dirname, resolve } from "../../nodejs/host/paths.ts";
import type { Login, LoginLeads } from "./login-search.ts";
import { PASSWORD } from "./schema-shape.ts";

export interface RecordingToReplay {
  readonly settings: { readonly source: unknown; readonly variables?: object };
  /** Whether the machine file already uses this recording. */
  readonly isGiven: boolean;
  /** The absolute path of the machine file. */
  readonly file: string;
  readonly machine: string;
  readonly env: Variables;
  readonly load: Loader;
  /**
   * Returns the program's writing routes. It is a function because some frameworks know their routes only
   * after a request.
   */
  readonly writing: () => readonly string[];
  /** The account that the recording signs in with, unless the recording creates that account itself. */
  readonly user: { readonly name: string; readonly password: string } | undefined;
}

type Loader = (given: object, context: WorkloadContext) => Promise<GeneratedWorkload>;

/**
 * Call this before the boot, because a running simulation cannot wait for files to be read.
 *
 * @param file the absolute path of the machine file
 */
export async function loaderOf(
  { source, host }: { source: string; host: string | undefined },
  file: string,
  draft: Draft,
): Promise<{ load: Loader; script: Script | undefined }> {
  const { loadRecorded } = await import("../../workloads/recorded/load-recorded.ts");
  const { readScript } = await import("../../workloads/recorded/read-script.ts");
  const path = resolve(dirname(file), source);
  const env = startVariables(draft.apps[0]);
  const script = readScript(path, { name: source, env, host, sources: () => sourcesOfDraft(draft, path) });
  return {
    load: async (given, context) => loadRecorded(given, context, await script),
    script: await script.catch(() => undefined),
  };
}

const ACCOUNTS_MAX = 3;

export function userOf({ variables }: Script): RecordingToReplay["user"] {
  const password = variables.get("CACHE_SIM_PASSWORD");
  return password === undefined ? undefined : { name: variables.get("CACHE_SIM_USER") ?? "", password };
}

/**
 * Sends the recorded requests to the program. `login` is set if the recording has no sign-in, and `caller`
 * then has its credentials.
 */
export async function replayRecording(
  caller: Caller,
  { settings, isGiven, file, machine, env, load, user, writing }: RecordingToReplay,
  { account, accounts }: LoginLeads,
  login: Login | undefined,
): Promise<Api> {
  const { client, credentials, port } = caller;
  const own = { ...settings, ...(Object.keys(credentials).length > 0 && { login: () => credentials }) };
  const hasName = /^[^@]+$/.test(user?.name ?? "");
  const variablesFor = ({ email, name, password }: KnownAccount): Variables => ({
    CACHE_SIM_USER: (hasName ? name : email) ?? email ?? name ?? "",
    CACHE_SIM_PASSWORD: password,
  });

  async function replay(as: KnownAccount | undefined) {
    const given = { ...own, variables: { ...own.variables, ...(as && variablesFor(as)) } };
    const withoutFaults = <T>(_: string, work: (client: Client) => Promise<T>): Promise<T> =>
      work({ ...client, watchChanges: undefined, declared: { $recorded: given } });
    const context = {
      file,
      folders: [],
      machines: [machine],
      port,
      envOf: () => env,
      loading: {},
      variants: [""],
      withoutFaults,
    } as const;
    let outcomes: readonly Outcome[] = [];
    let problem: string | undefined;
    try {
      ({ outcomes = [] } = await load(given, context));
      const { label, refusal } = outcomes.find((each) => each.isSignIn === true) ?? {};
      problem = refusal && `${label} got ${refusal.text}`;
    } catch (error) {
      // Only sign-in errors matter here. Other workload errors are reported later, in the trial run of the
      // machine file.
      if (!(error instanceof WorkloadError)) throw error;
      if (/\b(?:log|sign)(?:ing)?[ -]?in\b/.test(error.message)) problem = error.message;
    }
    return { as, outcomes, problem };
  }
  const others = account !== undefined || isGiven ? [] : accounts.slice(0, ACCOUNTS_MAX);
  // Try the account that `init` made up first, since the simulated database is unlikely to contain the
  // recorded one.
  const madeUp = user && others.find(({ password }) => password === PASSWORD);
  let best = await replay(madeUp ?? account);
  for (const other of others.map((each) => (each === madeUp ? undefined : each))) {
    if (best.problem === undefined) break;
    const tried = await replay(other);
    if (tried.problem === undefined) best = tried;
  }
  const { as, outcomes, problem } = best;
  return {
    port,
    description: undefined,
    procedures: undefined,
    table: {},
    recorded: {
      variables: as && (problem === undefined || as === madeUp) ? variablesFor(as) : {},
      isPrivate: as?.isPrivate === true,
      writing: writing(),
    },
    login: problem === undefined ? login : { problem, isRefused: true },
    exclude: [],
    count: outcomes.filter(({ isSignIn, hasNoRequest }) => !isSignIn && !hasNoRequest).length,
    refusals: outcomes.flatMap(({ refusal }) => (refusal === undefined ? [] : { ...refusal, reads: [] })),
  };
}
