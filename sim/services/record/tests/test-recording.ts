/**
 * Builds a recording from a session that ran tests. Tests usually import the app, so its entry point is
 * detected as in `init`.
 */
// oxlint-disable-next-line no-restricted-imports -- A recording must keep its secrets, and is no output.
import { writeFileSync } from "node:fs";
import { InitError, pathFrom, type Variables } from "../../init/draft.ts";
import { readProject } from "../../init/project/read-project.ts";
import { BlockedError } from "../../init/questions.ts";
import { hostPath, isAbsolute, isInside, join, resolve } from "../../nodejs/host/paths.ts";
import { isLoopback } from "../../nodejs/net/addressing.ts";
import { type Suite, SUITE_VERSION } from "../../workloads/recorded-tests/suite.ts";
import { SESSION } from "../events.ts";
import type { SeenProcess } from "../processes.ts";
import {
  choosePrograms,
  differencesOf,
  programOf,
  type Project,
  type RecordedProgram,
  type Starts,
  withoutCompiler,
} from "../programs.ts";
import { type ServiceRecording, TESTS, VERSION } from "../recording.ts";
import type { Session } from "../session.ts";
import { isScratch, takeStateFiles } from "../state-files.ts";
import { isStore } from "../../databases/live/peer.ts";
import { type Answered, testRequestsOf, withoutMocks } from "./suite-of.ts";

/** Whether the request was served by a separate server process that the tests started. */
const isServer = ({ test, port, process: { peers } }: Answered): boolean =>
  test === undefined && port !== 0 && !peers.some((peer) => peer.port === port);

/**
 * Describes an app that the tests imported, using the environment at this request. `withEntry` fills in its
 * entry file later.
 */
function importedProgram(
  { process, variables }: Answered,
  all: readonly SeenProcess[],
  project: Project,
): RecordedProgram {
  const env = new Map(Object.entries(variables).map(([name, value]) => [name, value ?? undefined]));
  // Ignore the loaded code when choosing variables: much of it is the test runner's, whose variables the
  // service does not need.
  const seen = programOf([{ ...process, variables: env, code: new Set(), files: [] }], project);
  const { PORT, ...others } = seen.variables;
  const peers = all.flatMap((each) =>
    each.peers.filter((peer) => peer.protocol === "smtp" || (each === process && isStore(peer))),
  );
  // Replace port 0, which would pick a different port after each restart.
  const own: Variables = { ...others, ...(PORT !== undefined && { PORT: PORT === "0" ? "3000" : PORT }) };
  return { ...seen, entry: "", args: [], nodeOptions: "", variables: own, ports: [], peers, commands: {} };
}

/**
 * Drops file accesses that may be the test runner's: all reads, and temp files other than SQLite databases.
 */
function withoutRunnerFiles(seen: SeenProcess, root: string): SeenProcess {
  const paths = new Set(seen.files.map(({ path }) => path));
  const isSqlite = (path: string): boolean => paths.has(`${path.replace(/-(?:wal|journal)$/, "")}-wal`);
  return {
    ...seen,
    files: seen.files.filter(({ path, use }) => use !== "read" && (isSqlite(path) || !isScratch(root, path))),
  };
}

/** Builds the recording, and writes the test requests into the session's state folder. @throws InitError */
export function testRecordingOf(
  session: Session,
  command: readonly string[],
  project: Project,
): ServiceRecording {
  const { root } = project;
  const { requests, copied, sent, writer } = session.capture;
  const all = withoutMocks(
    [...requests.values()].filter((each): each is Answered => each.end !== undefined),
  ).sort((a, b) => a.atMs - b.atMs);
  if (all.length === 0)
    throw new InitError(
      "nothing was recorded: no test has sent an HTTP request to a Node.js process of the command. Name the command of your integration tests, and let it start the service",
    );
  const isImported = !all.every(isServer);
  const runners = new Set(sent.map(({ pid }) => pid));
  const chosen = isImported
    ? []
    : choosePrograms(session.processes.all.filter(({ pid }) => !runners.has(pid)));
  const entryOf = (seen: SeenProcess | undefined): string | undefined => seen?.launch?.argv[0];
  const served =
    chosen.length === 0 ? all : all.filter(({ process }) => entryOf(process) === entryOf(chosen[0]?.at(-1)));
  // Pick one test worker. Its database addresses are used in the simulation, and all workers' data is loaded
  // there.
  const firsts = [...copied].sort(([a], [b]) => Number(a === "redis") - Number(b === "redis"));
  const first = (served.find(({ id }) => id === firsts[0]?.[1].request.id) ??
    served.find(({ state }) => state.size > 0) ??
    served[0]) as Answered;
  const others = chosen.filter(([seen]) => entryOf(seen) !== entryOf(first.process));
  const main: Starts = chosen.find(
    (starts) => starts.includes(first.process) && starts.some(({ launch }) => launch?.isClusterWorker),
  ) ?? [first.process];
  const processes = [...new Set([...served.map(({ process }) => process), ...others.flat()])].map(
    withoutCompiler,
  );
  const { files, notes } = takeStateFiles(
    session.folder,
    [withoutRunnerFiles(withoutCompiler(first.process), root)],
    root,
  );
  const copies = [...session.copies.values()];
  const suite: Suite = {
    version: SUITE_VERSION,
    database: copies.find(({ peer }) => peer.protocol === "mongodb")?.peer.database ?? "",
    requests: testRequestsOf(served, sent, root),
    ...writer.states,
  };
  writeFileSync(hostPath(join(session.folder, SESSION.state, TESTS)), JSON.stringify(suite), { mode: 0o600 });
  const ports = new Set([
    ...served.map(({ port }) => port),
    ...others.flat().flatMap((each) => [...each.ports]),
  ]);
  const mocks = new Set([...requests.values()].map(({ port }) => port));
  const isProvider = ({ hostname, port }: URL): boolean =>
    !isLoopback(hostname) ||
    (!ports.has(Number(port)) &&
      (mocks.has(Number(port)) || !processes.some((each) => each.ports.has(Number(port)))));
  return {
    version: VERSION,
    command,
    tests: {},
    startsAtMs: first.atMs,
    programs: [
      chosen.length === 0 ? importedProgram(first, processes, project) : programOf(main, project),
      ...others.map((starts) => programOf(starts, project)),
    ],
    port: first.port,
    copies,
    files,
    code: [
      ...new Set(processes.flatMap(({ code }) => [...code].filter((path) => isInside(root, resolve(path))))),
    ].map((path) => pathFrom(root, path)),
    requests: [],
    calls: processes
      .flatMap(({ calls }) => calls.filter(({ url }) => isProvider(new URL(url))))
      .sort((a, b) => a.atMs - b.atMs),
    notes: [...notes, ...chosen.flatMap(differencesOf), ...session.processes.notes],
  };
}

/**
 * Sets the first program's entry point. Returns the recording unchanged if none is found.
 * @param given the absolute path of the file that starts the service
 */
export function withEntry(
  recording: ServiceRecording,
  root: string,
  given: string | undefined,
): ServiceRecording {
  const [program, ...others] = recording.programs;
  if (given === undefined && program.entry !== "") return recording;
  const launch = launchOf(resolve(root, program.cwd), given);
  if (launch === undefined) return recording;
  const entry = isAbsolute(launch.program) ? pathFrom(root, launch.program) : launch.program;
  const nodeOptions = launch.env["NODE_OPTIONS"] ?? "";
  return { ...recording, programs: [{ ...program, entry, args: launch.args, nodeOptions }, ...others] };
}

function launchOf(folder: string, given: string | undefined) {
  try {
    return readProject(folder, given).draft.apps[0].launch;
  } catch (error) {
    if (!(error instanceof InitError || error instanceof BlockedError)) throw error;
    return given === undefined ? undefined : { program: given, args: [], env: {} as Variables };
  }
}
