/**
 * Stores a service's recording sessions in `.cache-sim/NAME.recorded/`, which contains passwords and personal
 * data.
 *
 * Each session replaces the whole folder, so it is saved atomically.
 */
// oxlint-disable-next-line no-restricted-imports -- A recording must keep its secrets, and is no output.
import { copyFileSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tryOr } from "../../engine/kernel/try-or.ts";
import { stemOf } from "../init/code-text.ts";
import { InitError, pathFrom } from "../init/draft.ts";
import { hostPath, join } from "../nodejs/host/paths.ts";
import { isLoopback } from "../nodejs/net/addressing.ts";
import type { RecordedRequest } from "../workloads/recorded/formats/recorded-request.ts";
import type { Served } from "./processes.ts";
import {
  differencesOf,
  type Project,
  programOf,
  type RecordedProgram,
  servedBy,
  type Starts,
  withoutCompiler,
} from "./programs.ts";
import type { RecordedCall } from "./providers/watch-calls.ts";
import { type Copy, copyNameOf, type Session } from "./session.ts";
import { type StateFiles, takeStateFiles } from "./state-files.ts";
import { distinctPeers, isStore, storeKey } from "../databases/live/peer.ts";
import type { Target } from "../init/addresses.ts";
import { writeSourceWhole } from "../../engine/files/write-file.ts";

export const VERSION = 1;
const RECORDING = "recording.json";
export const TESTS = "tests.json";
export const FILES = "files.json";

export interface ServiceRecording extends StateFiles {
  readonly version: typeof VERSION;
  readonly command: readonly string[];
  /** Set only if the command ran tests. Their requests are stored separately, in `tests.json`. */
  readonly tests?: {
    /** Addresses that the program connects to in a replay, but did not connect to under its tests. */
    readonly reached?: readonly Target[];
  };
  /** Third-party providers that were called only in the replay, not during the recording. */
  readonly late?: readonly Target[];
  /** When the databases and files were copied. */
  readonly startsAtMs: number;
  /** The service's programs. Clients call the first one, on `port`. */
  readonly programs: readonly [RecordedProgram, ...RecordedProgram[]];
  readonly port: number;
  readonly copies: readonly Copy[];
  readonly code: readonly string[];
  readonly requests: readonly RecordedRequest[];
  readonly calls: readonly RecordedCall[];
}

/** Returns the recording folder's path, as it is written in the machine file. */
export const folderOf = (file: string): string => `./.cache-sim/${stemOf(file)}.recorded`;

/**
 * Reads the saved recording of a machine file. Returns undefined if there is none. @throws InitError if it is
 * damaged
 */
export function readRecording(root: string, file: string): ServiceRecording | undefined {
  const folder = hostPath(join(root, folderOf(file)));
  // Recover the old folder if `saveRecording` was killed between its two renames.
  if (!existsSync(folder) && existsSync(`${folder}.old`)) renameSync(`${folder}.old`, folder);
  if (!existsSync(`${folder}/${RECORDING}`)) return undefined;
  const recording = tryOr(
    () => JSON.parse(readFileSync(`${folder}/${RECORDING}`, "utf8")) as ServiceRecording,
    null,
  );
  if (recording?.version === VERSION) return recording;
  throw new InitError(`${folderOf(file)} is damaged, or from a newer cache-sim: delete it, and record again`);
}

/**
 * Returns the client requests that the main program served, excluding those sent by the service's own
 * programs.
 */
function requestsOf([main, ...others]: readonly Starts[], port: number): RecordedRequest[] {
  const own = [main as Starts, ...others].flatMap((starts) => starts.flatMap(({ calls }) => calls));
  const isOwn = ({ request: { method, url }, atMs }: Served): boolean =>
    own.some((call) => call.method === method && call.url === url && Math.abs(call.atMs - atMs) < 1000);
  return servedBy(main as Starts)
    .filter((each) => each.port === port && !isOwn(each))
    .map(({ request }) => ({
      ...request,
      url: request.url.replace(/^\w+:\/\/[^/]*/, `http://localhost:${port}`),
    }));
}

function busiestPort(served: readonly Served[]): number {
  const scoreOf = (port: number): number =>
    served.reduce((sum, each) => sum + (each.port === port ? (each.isWrite ? served.length : 1) : 0), 0);
  return [...new Set(served.map(({ port }) => port))].sort((a, b) => scoreOf(b) - scoreOf(a))[0] as number;
}

/**
 * Builds the recording of the programs in `chosen` from a finished session. @throws InitError if a database
 * has no copy
 */
export function recordingOf(
  session: Session,
  chosen: readonly Starts[],
  command: readonly string[],
  project: Project,
): ServiceRecording {
  const programs = chosen.map((starts) =>
    programOf(starts, project),
  ) as unknown as ServiceRecording["programs"];
  const port = busiestPort(servedBy(chosen[0] as Starts));
  const keys = new Set(programs.flatMap(({ peers }) => peers.filter(isStore).map(storeKey)));
  const processes = chosen.flat().map(withoutCompiler);
  const { files, notes } = takeStateFiles(session.folder, processes, project.root);
  const ports = new Set(programs.flatMap((each) => each.ports));
  const isOfService = ({ hostname, port: called }: URL): boolean =>
    isLoopback(hostname) && ports.has(Number(called));
  const isTls = servedBy(chosen[0] as Starts).some(
    (each) => each.port === port && each.request.url.startsWith("https:"),
  );
  return {
    version: VERSION,
    command,
    startsAtMs: session.begunMs as number,
    programs,
    port,
    copies: [...session.copies].flatMap(([key, copy]) => (keys.has(key) ? copy : [])),
    files,
    code: [
      ...new Set(chosen.flat().flatMap(({ code }) => [...code].map((path) => pathFrom(project.root, path)))),
    ],
    requests: requestsOf(chosen, port),
    calls: processes
      .flatMap(({ calls }) => calls.filter(({ url }) => !isOfService(new URL(url))))
      .sort((a, b) => a.atMs - b.atMs),
    notes: [
      ...notes,
      ...chosen.flatMap(differencesOf),
      ...(isTls
        ? ["the service listens with TLS, and the replay sends plain HTTP: record it without TLS"]
        : []),
      ...session.processes.notes,
    ],
  };
}

/**
 * Merges in an earlier recording. The newer data wins, as it fits the newer code; the older fills in what is
 * missing.
 */
export function withEarlier(
  now: ServiceRecording,
  earlier: ServiceRecording | undefined,
): { recording: ServiceRecording; carried: Map<string, string> } {
  const carried = new Map<string, string>();
  if (earlier === undefined) return { recording: now, carried };
  const programs = now.programs.map((program) => {
    const old = earlier.programs.find(
      ({ entry, args }) => entry === program.entry && args.join() === program.args.join(),
    );
    // Drop an old database if the program now uses one of the same kind, possibly at another address.
    const isReplaced = ({ protocol }: RecordedProgram["peers"][number]): boolean =>
      protocol !== "http" && program.peers.some((peer) => peer.protocol === protocol);
    const peers = [...program.peers, ...(old?.peers ?? []).filter((peer) => !isReplaced(peer))];
    // Do not inherit the old TZ: if the new recording has none, it was made in UTC.
    const { TZ: _, ...oldVariables } = old?.variables ?? {};
    return {
      ...program,
      variables: { ...oldVariables, ...program.variables },
      peers: distinctPeers(peers),
    };
  }) as unknown as ServiceRecording["programs"];
  const copies = [...now.copies];
  for (const { peer, file } of earlier.copies) {
    const isUsed = programs.some(({ peers }) => peers.some((each) => storeKey(each) === storeKey(peer)));
    if (!isUsed || copies.some((each) => storeKey(each.peer) === storeKey(peer))) continue;
    copies.push({ peer, file: copyNameOf(peer, copies) });
    carried.set(file, (copies.at(-1) as Copy).file);
  }
  const session = (earlier.requests.at(-1)?.session ?? 0) + 1;
  const moved = earlier.requests.map((each) => ({ ...each, url: each.url.replace(/:\d+/, `:${now.port}`) }));
  return {
    recording: {
      ...now,
      programs,
      copies,
      code: [...new Set([...earlier.code, ...now.code])],
      requests: [...moved, ...now.requests.map((each) => ({ ...each, session }))],
      calls: [...earlier.calls, ...now.calls],
    },
    carried,
  };
}

/**
 * Replaces the saved recording.
 * @param state the session's folder of database and file copies
 * @param carried maps each file kept from the earlier recording to its new name
 */
export function saveRecording(
  root: string,
  file: string,
  state: string,
  recording: ServiceRecording,
  carried: ReadonlyMap<string, string>,
): void {
  const folder = hostPath(join(root, folderOf(file)));
  for (const [from, to] of carried) copyFileSync(`${folder}/${from}`, `${state}/${to}`);
  writeFileSync(`${state}/${FILES}`, `${JSON.stringify(recording.files, null, 2)}\n`, { mode: 0o600 });
  writeFileSync(`${state}/${RECORDING}`, JSON.stringify(recording), { mode: 0o600 });
  rmSync(`${folder}.old`, { recursive: true, force: true });
  if (existsSync(folder)) renameSync(folder, `${folder}.old`);
  renameSync(state, folder);
  rmSync(`${folder}.old`, { recursive: true, force: true });
}

export function updateRecording(root: string, file: string, recording: ServiceRecording): void {
  writeSourceWhole(hostPath(join(root, folderOf(file), RECORDING)), JSON.stringify(recording), 0o600);
}
