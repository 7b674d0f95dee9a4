/**
 * A small cluster with a clock of its own, which goes to its next timer whenever nothing else happens. Seconds there cost the
 * simulation no time, and no machine stands still, so a check knows exactly when something must be over.
 */
import { type Clock, createControlledClock, ms } from "@phyxius/clock";
import { type Cache, createInMemoryNetwork, openCache } from "../../../../src/index.ts";
import type { CacheSetup } from "../../../../src/setup.ts";
import type { InMemoryNetwork } from "../../../../src/transport/in-memory-transport.ts";
import type { Transport } from "../../../../src/transport/transport.ts";
import type { Pick } from "../drawn-messages.ts";
import { MemoryDisk } from "../memory-disk.ts";
import { type Shift, shifted } from "../slow-nodes.ts";

export const POLICIES: readonly string[] = ["abd", "quorum", "paxos", "async-primary"];
const NODES = ["a", "b", "c"];
export const START_MS = 1_800_000_000_000;
/** If nobody looks at the clock or sends anything for so many turns of the promise queue, all wait for a timer. */
const QUIET_TURNS = 100;
const LONGEST_MS = 30_000;
const PARTS = 1000;

export interface TimedCluster {
  readonly clock: Clock;
  /** Sets the clocks of all nodes. */
  readonly shift: Shift;
  readonly network: InMemoryNetwork;
  /** In the order of their names. */
  readonly caches: readonly [Cache, Cache, Cache, ...Cache[]];
  readonly pass: (durationMs: number) => Promise<void>;
}

export interface TimedOptions extends Omit<CacheSetup, "transport" | "clock" | "random"> {
  /** Three or more. */
  readonly nodes?: readonly string[];
  /** Nodes have a journal, and each sync takes so long. */
  readonly syncMs?: number | undefined;
  /** How a node is connected, where that is not as usual. */
  readonly connect?: (transport: Transport, clock: Clock) => Transport;
}

export function oneOf<Choice>(pick: Pick, choices: readonly Choice[]): Choice {
  return choices[pick(choices.length)] as Choice;
}

/** Returns what the work throws, or null. Stops all nodes. */
export async function inTimedCluster(
  pick: Pick,
  options: TimedOptions,
  work: (cluster: TimedCluster) => Promise<void>,
): Promise<string | null> {
  const { nodes = NODES, syncMs, connect = (transport) => transport, ...setup } = options;
  const time = createControlledClock({ initialTime: START_MS });
  const shift = { wallMs: 0, monoMs: 0 };
  const shown = shifted(time, shift);
  let quietTurns = 0;
  const clock: Clock = { ...shown, now: () => ((quietTurns = 0), shown.now()) };
  const pass = (durationMs: number): Promise<void> => clock.sleep(ms(durationMs));
  const network = createInMemoryNetwork({ nodes });
  const started: Cache[] = [];

  async function start(node: string): Promise<Cache> {
    const plain = network.join(node);
    const send: Transport["send"] = (to, frame) => ((quietTurns = 0), plain.send(to, frame));
    const disk = syncMs === undefined ? null : new MemoryDisk(undefined, () => pass(syncMs));
    const cache = await openCache({
      ...setup,
      ...(disk !== null && { durability: "journal", disk }),
      start: "new",
      transport: connect({ ...plain, send }, clock),
      clock,
      random: () => pick(PARTS) / PARTS,
    });
    started.push(cache);
    return cache;
  }

  /** Lets time pass until the call has ended. Returns what is wrong, or null. */
  async function drive(call: Promise<unknown>): Promise<string | null> {
    const untilMs = time.now().monoMs + LONGEST_MS;
    let problem: string | null | undefined;
    void call.then(
      () => (problem = null),
      (error: unknown) => (problem = String(error)),
    );
    for (;;) {
      for (quietTurns = 0; quietTurns < QUIET_TURNS; quietTurns++) await Promise.resolve();
      if (problem !== undefined) return problem;
      if (time.getPendingTimerCount() === 0 || time.now().monoMs > untilMs) return "a call never ended";
      time.tick();
    }
  }

  const working = Promise.all(nodes.map(start)).then((caches) =>
    work({ clock, shift, network, caches: caches as [Cache, Cache, Cache], pass }),
  );
  const failure = await drive(working);
  const stopFailure = await drive(Promise.all(started.map((cache) => cache.stop())));
  const problem = failure ?? stopFailure;
  return problem === null ? null : `in a small cluster with ${JSON.stringify(options)}: ${problem}`;
}
