/**
 * Tracks which functions of the user's code run for which requests, in one run.
 *
 * The run is divided into periods, called stretches. A new one begins when a request is sent while no other
 * is in flight, so it includes its requests' background work. Unrelated code that runs in that period is
 * attributed to them too, which can only make a later search larger.
 */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import type { SentOperation } from "../../../engine/contract/host.ts";
import { memoized } from "../../../engine/kernel/collections.ts";

/** One loaded copy of a module in one process, with its function call counters. */
export interface Evaluation {
  /** Maps a counter index to the id of the function that it counts. */
  readonly functions: ReadonlyMap<number, string>;
  readonly counts: Float64Array;
  isOver(): boolean;
}

interface Watched extends Evaluation {
  /**
   * For each counter: its last sampled count, and the number of the last group of requests during which it
   * grew.
   */
  readonly seen: Map<number, { readonly count: number; readonly stretch: number }>;
}

export class CodeUse {
  /**
   * Ids of the code that every request depends on: top-level code, and functions that ran during boot or
   * setup.
   */
  readonly shared = new Set<string>();
  /** For each operation, the ids of the functions that ran while its request was the only one in flight. */
  readonly byOperation = new Map<string, Set<string>>();
  private readonly isOfSetup: (request: PlanOperation) => boolean;
  private modules: Watched[] = [];
  /** Ids of the functions that one process ran for more than one group of overlapping requests. */
  private readonly repeated = new Set<string>();
  private taken = new Set<string>();
  private operationsTaken = new Set<string>();
  /** The current group of overlapping requests. Empty until the setup is over. */
  private requests: { readonly f: string; readonly sent: SentOperation }[] = [];
  private stretch = 0;

  constructor(isOfSetup: (request: PlanOperation) => boolean) {
    this.isOfSetup = isOfSetup;
  }

  evaluated(module: Evaluation): void {
    this.modules.push({ ...module, seen: new Map() });
  }

  sent(request: PlanOperation, sent: SentOperation): void {
    if (this.stretch === 0 && this.isOfSetup(request)) return;
    if (this.requests.every((each) => each.sent.ended !== null)) {
      this.look();
      this.requests = [];
      this.stretch++;
    }
    this.requests.push({ f: request.f, sent });
    this.operationsTaken.add(request.f);
  }

  /** Returns the operations sent and the code run since the last call, excluding the code in `shared`. */
  take(): { readonly operations: ReadonlySet<string>; readonly code: ReadonlySet<string> } {
    this.look();
    const taken = { operations: this.operationsTaken, code: this.taken };
    [this.operationsTaken, this.taken] = [new Set(), new Set()];
    return taken;
  }

  /**
   * Returns the functions that a live process ran for only one group of requests. They may have initialized
   * state for later ones.
   */
  ranOnce(): string[] {
    return this.modules
      .flatMap(({ seen, functions }) => [...seen.keys()].map((counter) => functions.get(counter) as string))
      .filter((id) => !this.repeated.has(id) && !this.shared.has(id));
  }

  private look(): void {
    const { stretch, requests } = this;
    const alone = requests.length === 1 ? requests[0]?.f : undefined;
    const own = alone === undefined ? null : memoized(this.byOperation, alone, () => new Set<string>());
    for (const { functions, counts, seen } of this.modules) {
      for (const [counter, id] of functions) {
        const count = counts[counter] as number;
        if (count === (seen.get(counter)?.count ?? 0)) continue;
        if ((seen.get(counter)?.stretch ?? stretch) !== stretch) this.repeated.add(id);
        seen.set(counter, { count, stretch });
        if (stretch === 0) this.shared.add(id);
        if (this.shared.has(id)) continue;
        this.taken.add(id);
        own?.add(id);
      }
    }
    this.modules = this.modules.filter((module) => !module.isOver());
  }
}
