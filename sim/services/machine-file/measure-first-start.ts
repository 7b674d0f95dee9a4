/**
 * Starts a system on empty databases, saves what it stored, and starts it again from that state. If the
 * second start works and makes far fewer database calls, runs can begin from the saved state.
 */
import type { Host } from "../../engine/contract/host.ts";
import type { System } from "../../engine/contract/system.ts";
import { RunawayError } from "../../engine/kernel/kernel.ts";
import { type Entry, type FileTree, Folder, GONE } from "../../engine/world/disks/file-tree.ts";
import { type Attributes, StoredFile } from "../../engine/world/disks/stored-file.ts";
import type { BuiltWorld } from "../../engine/world/world.ts";
import type { BackendMachine, KeptDatabase } from "../backends/backend-machine.ts";
import type { ServerFiles } from "../backends/installed/data-folder.ts";
import type { LiveCall } from "../calls/live-call.ts";
import { isGiven } from "../stores/files.ts";
import type { Client } from "../workloads/generated-workload.ts";
import { STARTS_MAX, STARTUP_MS } from "../workloads/listening.ts";
import type { Assemble } from "./assemble.ts";
import { calledMachines } from "./deployment.ts";
import { runWithoutFaults, type SystemParts } from "./without-faults.ts";
import type { FirstStart } from "./fit-plan.ts";

/**
 * Skip the first start only if that saves at least this many database calls. Otherwise it is cheap enough for
 * every run to test.
 */
const SAVED_CALLS_MIN = 100;
/**
 * Startup is over once the service is listening and, for `ms`, has made no new kind of call and at most
 * `callsMax` calls.
 */
const QUIET = { ms: 3000, callsMax: 30 };
/** Give up if the service is still not quiet this long after its last new kind of call. */
const PATIENCE_MS = 30_000;
const STEP_MS = 100;
/**
 * The first start's clocks are set back this far, so that its data predates every run and its leases have
 * expired.
 */
const EARLIER_MS = 2 * STARTUP_MS;
/** No run or `setup` uses these seeds. Otherwise a service could generate the same random ids again. */
const SEEDS = { first: 2 ** 32 + 1, second: 2 ** 32 + 2 };

/** A changed file or folder. Null means that the program deleted a project file or folder. */
type Change =
  | null
  | { readonly attributes: Attributes; readonly bytes: Uint8Array }
  | { readonly attributes: Attributes; readonly isOpen: boolean; readonly changes: Changes };

/** A program's changes to a folder, by entry name. */
type Changes = ReadonlyMap<string, Change>;

interface StoredState {
  /** The saved files of each database server, by service name. */
  readonly servers: Map<string, ServerFiles>;
  readonly disks: Map<string, Changes>;
}

interface Start {
  readonly listensMs: number;
  readonly serverCalls: number;
  /** The number of calls to backends whose state is not saved. */
  readonly otherCalls: number;
}

interface Conditions {
  readonly variant: string;
  /** The time at which the system is ready after a first start. */
  readonly readyMs: number;
  readonly isAborted: (() => boolean) | undefined;
}

/** Returns the state that the first start stores, or null if runs should not begin from that state. */
export async function measureFirstStart(
  parts: SystemParts,
  conditions: Conditions,
): Promise<(StoredState & { readonly start: FirstStart }) | null> {
  const state: StoredState = { servers: new Map(), disks: new Map() };
  const first = await watchStart(parts, conditions, SEEDS.first, state);
  if (first === null || first.serverCalls < SAVED_CALLS_MIN) return null;
  const after = { ...parts, assemble: assembleAfter(state, parts) };
  const second = await watchStart(after, { ...conditions, readyMs: 0 }, SEEDS.second);
  if (second === null || first.otherCalls > second.otherCalls) return null;
  const savedCalls = first.serverCalls - second.serverCalls;
  if (savedCalls < SAVED_CALLS_MIN) return null;
  // Assume that the work after the service starts listening takes as long as it did in the first start.
  const startupMs = second.listensMs + Math.max(0, conditions.readyMs - first.listensMs);
  return { ...state, start: { savedCalls, startupMs } };
}

/** Returns an `assemble` function whose systems begin from the saved databases and disks. */
export function assembleAfter(
  { servers, disks }: StoredState,
  { deployment, assemble }: SystemParts,
): Assemble {
  const backends = new Map(
    [...deployment.backends].map(([name, backend]) => {
      const files = servers.get(name);
      return [name, (files && backend.startingFrom?.(files)) ?? backend];
    }),
  );
  return (services, given, builtIn) =>
    withBeginning(assemble(services, { ...given, backends }, builtIn), (world) => {
      for (const [machine, changes] of disks) {
        const tree = world.machine(machine).disk.files;
        apply(changes, tree.root, tree);
      }
    });
}

function withBeginning<S extends System>(system: S, begin: (world: BuiltWorld) => void): S {
  return {
    ...system,
    host(...given: Parameters<NonNullable<System["host"]>>) {
      const host = system.host?.(...given) as Host;
      return { ...host, begin: (kernel, world) => (begin(world), host.begin(kernel, world)) };
    },
  };
}

/**
 * Measures one startup. Returns null if the service never goes idle. @param state receives the stored data if
 * startup is slow
 */
async function watchStart(
  { services, deployment, assemble }: SystemParts,
  { variant, readyMs, isAborted }: Conditions,
  seed: number,
  state?: StoredState,
): Promise<Start | null> {
  const { machines, backends } = deployment;
  let world: BuiltWorld;
  let start: Start | null = null;
  const stateToFill = (): StoredState | undefined =>
    (start?.serverCalls ?? 0) >= SAVED_CALLS_MIN ? state : undefined;
  const isListening = (): boolean =>
    calledMachines(deployment).every((name) => world.sockets.isListening(world.machine(name)));

  async function work(client: Client, calls: () => readonly LiveCall[]): Promise<void> {
    const listensMs = await untilQuiet(client, calls, isListening, readyMs);
    if (listensMs === null) return;
    const backendOf = new Map(machines.map(({ name, service }) => [name, backends.get(service)]));
    const targets = calls().flatMap(({ to, answer }) => (answer === null ? [] : (backendOf.get(to) ?? [])));
    const serverCalls = targets.filter(({ startingFrom }) => startingFrom !== undefined).length;
    start = { listensMs, serverCalls, otherCalls: targets.length - serverCalls };
    for (const { name, file } of machines)
      if (file !== null) stateToFill()?.disks.set(name, changesIn(world.machine(name).disk.files.root, ""));
  }

  const errors: unknown[] = [];
  function saving(name: string, kept: KeptDatabase): KeptDatabase {
    function close(): void {
      try {
        if (kept.save !== undefined) stateToFill()?.servers.set(name, kept.save());
      } catch (error) {
        errors.push(error);
      }
      kept.close?.();
    }
    return { ...kept, close };
  }
  const savingBackends = new Map(
    [...backends].map(([name, backend]): [string, BackendMachine] => {
      const own: BackendMachine = (run) => {
        const { keep, ...program } = backend(run);
        return { ...program, ...(keep && { keep: () => saving(name, keep()) }) };
      };
      return [name, Object.assign(own, backend)];
    }),
  );

  const watched: Assemble = (own, given, builtIn) =>
    withBeginning(assemble(own, { ...given, backends: savingBackends }, builtIn), (begun) => {
      world = begun;
      for (const id of state === undefined ? [] : world.machines)
        world.machine(id).hardware.impose(world, { aheadUs: -EARLIER_MS * 1000 });
    });
  await runWithoutFaults(services, deployment, variant, work, { isAborted, seed, systemOf: watched }).catch(
    (error: unknown) => {
      if (!(error instanceof RunawayError)) throw error;
      start = null;
    },
  );
  if (errors.length > 0) throw errors[0];
  return start;
}

/** Waits for the service to go quiet. Returns when it began to listen, or null if it never goes quiet. */
async function untilQuiet(
  client: Client,
  calls: () => readonly LiveCall[],
  isListening: () => boolean,
  readyMs: number,
): Promise<number | null> {
  const kinds = new Set<string>();
  const counts: number[] = [];
  let [listensMs, newKindMs]: [number | null, number] = [null, 0];
  while (client.nowMs() < STARTUP_MS && client.startCount() <= STARTS_MAX) {
    await client.sleep(STEP_MS);
    const [nowMs, all, kindCount] = [Math.round(client.nowMs()), calls(), kinds.size];
    for (const { request } of all.slice(counts.at(-1))) kinds.add(request.kind);
    counts.push(all.length);
    if (kinds.size > kindCount) newKindMs = nowMs;
    listensMs = isListening() ? (listensMs ?? nowMs) : null;
    const restMs = nowMs - Math.max(newKindMs, listensMs ?? 0, readyMs - QUIET.ms);
    const recentCount = all.length - (counts.at(-1 - QUIET.ms / STEP_MS) ?? 0);
    if (listensMs !== null && restMs >= QUIET.ms && recentCount <= QUIET.callsMax) return listensMs;
    if (restMs >= PATIENCE_MS) break;
  }
  return null;
}

function changesIn(folder: Folder, at: string): Changes {
  const changes = new Map<string, Change>();
  for (const [name, entry] of folder.entries) {
    const path = `${at}/${name}`;
    if (entry === GONE) changes.set(name, null);
    else if (entry instanceof Folder) {
      const inner = changesIn(entry, path);
      changes.set(name, { attributes: { ...entry.attributes }, isOpen: entry.isOpen, changes: inner });
    } else if (!isGiven(entry, path, folder))
      changes.set(name, {
        attributes: { ...entry.attributes },
        bytes: Uint8Array.from(entry.read(0, Infinity)),
      });
  }
  return changes;
}

function apply(changes: Changes, folder: Folder, tree: FileTree): void {
  function entryOf(change: NonNullable<Change>): Entry {
    const attributes = { ...change.attributes, number: tree.attributes(0, 0).number };
    if ("changes" in change) {
      const inner = new Folder(change.isOpen, attributes);
      apply(change.changes, inner, tree);
      return inner;
    }
    const file = new StoredFile(attributes);
    file.append(Uint8Array.from(change.bytes));
    file.makeSafe();
    return file;
  }
  for (const [name, change] of changes) folder.entries.set(name, change === null ? GONE : entryOf(change));
}
