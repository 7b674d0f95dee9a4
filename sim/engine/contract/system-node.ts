import type { Gauge, Tally } from "./accounts.ts";
import type { ReplicaEntry } from "./invariant.ts";
import type { KnownMembers, MembersChange } from "./members.ts";
import type { Memory } from "./memory.ts";
import type { NodeStatus } from "./node-status.ts";
import type { OperationAnswer, OperationRequest } from "./workload.ts";

/**
 * The state of a machine at one moment. It must not change with the machine, so keep a reference to an
 * immutable value, or a copy.
 */
export interface Snapshot {
  /**
   * Returns the state as JSON data, with keys in a fixed order. It must be pure, and is called only after the
   * run.
   */
  describe(): unknown;
  /** The machine's copy of a key as text, such as `a (3.n1@1)`, or null if it has none. Explanations follow its changes. */
  copyOf?(key: string): string | null;
  /** Protocol variables as JSON data. Explanations follow their changes too. */
  readonly variables?: Readonly<Record<string, unknown>> | undefined;
}

/** What the system runs on a machine during one incarnation. */
export interface SystemNode {
  /**
   * Performs an operation of a client. It never rejects: an unexpected error gives the result
   * `indeterminate`, with its text.
   */
  perform(request: OperationRequest): Promise<OperationAnswer>;
  /**
   * Changes the members of the cluster. Resolves when the change is complete: with null, or with what went
   * wrong. The harness may repeat a request that is under way or done. Only plans with changes need it.
   */
  administer?(change: MembersChange): Promise<string | null>;
  /**
   * Ends the system on this machine, before its program ends for a while or for good. If members may change, it first hands over to
   * the others what it holds. Returns null if it cannot do that now. Without it, the program ends at once.
   */
  leave?(): Promise<void> | null;
  /**
   * This machine's view of the membership, or null if it does not know yet. Operators only give up if the system has this:
   * otherwise nobody can tell what became of the change.
   */
  members?(): KnownMembers | null;
  /** What this machine stores now. The convergence checks compare it. */
  replicas(): readonly ReplicaEntry[];
  /**
   * The state now, or null if there is none yet. In a run whose states are recorded, this is called after
   * every event. So it must be fast, change nothing, and return the same object while the state is the same.
   */
  snapshot?(): Snapshot | null;
  /** What monitoring sees: see `System.reportsStatus`. Null while the node starts. It must change nothing. */
  status?(): NodeStatus | null;
  /** What decides how it goes on, if `boot` was asked for that. It must change nothing. */
  recall?(): Memory;
  /** What this incarnation has counted so far. It is called when the incarnation or the run ends, and must change nothing. */
  tallies?(): readonly Tally[];
  /**
   * The level of everything that has a bound. It is called often, also during an event, so it must be fast
   * and change nothing.
   */
  gauges?(): readonly Gauge[];
  /**
   * The level of everything that work needs only while it is under way, and how much of it background work may
   * need at any time. It is called while the run waits until the system is quiet.
   */
  leftovers?(): readonly Gauge[];
  /**
   * Frees what would outlive this incarnation in the process of the simulator. It is called when the incarnation or the run ends. The node does
   * nothing more then, but may still be asked what it holds.
   */
  cutOff?(): void;
  /** Whether this machine has again all that it had confirmed in former incarnations. See `System.tellsRecovery`. */
  hasRecovered?(): boolean;
  /** For `among: leader`. Null unless this machine believes that it leads the key. A later leader returns a higher number. */
  termLed?(key: string): number | null;
  /** Whether this machine has dropped its memory without a crash, and has not recovered. It counts against the fault budget. */
  isStartingOver?(): boolean;
  /** Whether this machine has no room for a new key. Then a quorum need only read, and the machine may lack a key. */
  isFull?(): boolean;
  /** The background processes that a fault can make fail, each once. */
  processes?(): readonly string[];
  /** Makes a background process fail, as an error in its own code would. The system must cope with it. */
  kill?(process: string): void;
}

/** The machine with the latest claim to lead the key, if any has one. */
export function leaderAmong(
  nodes: Iterable<readonly [string, Pick<SystemNode, "termLed">]>,
  key: string,
): string | undefined {
  const claims = Array.from(nodes, ([machine, node]) => ({ machine, term: node.termLed?.(key) ?? -1 }));
  return claims.filter(({ term }) => term >= 0).sort((a, b) => b.term - a.term)[0]?.machine;
}

/** The node of a whole program, which can be reached only over the network. */
export const SILENT_NODE: SystemNode = {
  perform: () => Promise.resolve({ result: "fail", value: null, error: "refused" }),
  replicas: () => [],
};
