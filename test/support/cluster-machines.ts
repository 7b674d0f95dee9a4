/**
 * Runs the nodes of a cluster in virtual time, on in-memory machines that a test can kill, partition and
 * restart.
 */
import { type Clock, type ControlledClock, createControlledClock, type Millis } from "@phyxius/clock";
import seedrandom from "seedrandom";
import {
  type CacheEvent,
  type ClusterCache,
  type ClusterOptions,
  joinCluster,
  type Problem,
} from "../../src/index.ts";
import { createMemoryInternet, type MemoryInternet } from "./memory-sockets.ts";

export const PORT = 7400;

export interface Machine {
  readonly address: string;
  /** Null while the node is starting or down. */
  cache: ClusterCache | null;
  /** Whether the node has joined a cluster. */
  hasJoined: boolean;
  /** The error that prevented the node from starting. */
  error: unknown;
  readonly problems: Problem[];
  /** The events that the node has emitted since its last start. */
  readonly events: CacheEvent[];
  kill(): void;
}

export interface Machines {
  readonly clock: ControlledClock;
  readonly internet: MemoryInternet;
  /** The machines that are running, by address. */
  readonly all: Map<string, Machine>;
  start(number: number, options?: Partial<ClusterOptions>): Machine;
  pass(durationMs: number): Promise<void>;
  /**
   * Advances time until `isMet` returns true or `limitMs` has passed, and returns whether the condition was
   * met.
   */
  until(isMet: () => boolean, limitMs: number): Promise<boolean>;
}

const STEP_MS = 5;

/** @param onJoined called when a running machine has joined or founded a cluster */
export function createMachines(
  seed: string,
  onJoined: (machine: Machine, event: CacheEvent & { type: "cache.cluster.joined" }) => void = () => {},
): Machines {
  const clock = createControlledClock({ initialTime: 1_800_000_000_000 });
  const random = seedrandom(seed);
  const internet = createMemoryInternet(clock, () => 1 + Math.floor(random() * 3));
  const all = new Map<string, Machine>();
  let starts = 0;

  async function pass(durationMs: number): Promise<void> {
    for (let passed = 0; passed < durationMs; passed += STEP_MS) {
      clock.advanceBy(STEP_MS);
      await clock.flush();
    }
  }

  return {
    clock,
    internet,
    all,
    pass,
    async until(isMet, limitMs) {
      for (let passed = 0; passed < limitMs && !isMet(); passed += STEP_MS) await pass(STEP_MS);
      return isMet();
    },
    start(number, options = {}) {
      const address = `10.0.0.${number}`;
      let isUp = true;
      const machine: Machine = {
        address,
        cache: null,
        hasJoined: false,
        error: null,
        problems: [],
        events: [],
        kill() {
          isUp = false;
          machine.cache = null;
          machine.hasJoined = false;
          all.delete(address);
          internet.crash(address);
        },
      };
      const whileUp = <Arguments extends unknown[]>(work: (...given: Arguments) => void) => {
        return (...given: Arguments): void => {
          if (isUp) work(...given);
        };
      };
      const never = <Value>(asked: Promise<Value>): Promise<Value> =>
        new Promise((resolve, reject) => asked.then(whileUp(resolve), whileUp(reject)));
      const ownClock: Clock = {
        now: () => clock.now(),
        sleep: (duration: Millis) => never(clock.sleep(duration)),
        timeout: (duration: Millis) => never(clock.timeout(duration)),
        deadline: (target) => never(clock.deadline(target)),
        interval: (period, callback) =>
          clock.interval(
            period,
            whileUp(() => void callback()),
          ),
      };
      const net = internet.machine(address);
      const options_: ClusterOptions = {
        listen: `${address}:${PORT}`,
        secret: "open sesame",
        name: `n${number}`,
        clock: ownClock,
        random: seedrandom(`${seed}/${++starts}`),
        sockets: {
          resolve: (host) => never(net.resolve(host)),
          connect: (endpoint) => never(net.connect(endpoint)),
          listen: (endpoint, accept) => never(net.listen(endpoint, accept)),
        },
        onProblem: (problem) => machine.problems.push(problem),
        onEvent: whileUp((event: CacheEvent) => {
          machine.events.push(event);
          if (event.type !== "cache.cluster.joined") return;
          onJoined(machine, event);
          machine.hasJoined = true;
        }),
        ...options,
      };
      all.set(address, machine);
      joinCluster(options_).then(
        whileUp((cache: ClusterCache) => {
          machine.cache = cache;
        }),
        whileUp((error: unknown) => {
          machine.error = error;
        }),
      );
      return machine;
    },
  };
}
