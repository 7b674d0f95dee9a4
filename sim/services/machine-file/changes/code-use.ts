/**
 * Finds out which functions of the user's code run for which requests, in one run.
 *
 * Requests cut the run into stretches: one begins when a request is sent while none is open. So a stretch has the late work of its
 * requests too. Whatever else happens to run in it counts as theirs, which can only make a later search larger.
 */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import type { SentOperation } from "../../../engine/contract/host.ts";
import { memoized } from "../../../engine/kernel/collections.ts";

/** A module in one process. */
export interface Evaluation {
  /** The id of each function, by its counter. */
  readonly functions: ReadonlyMap<number, string>;
  readonly counts: Float64Array;
  isOver(): boolean;
}

interface Watched extends Evaluation {
  /** By counter: its count at the last look, and the last stretch in which it has grown. */
  readonly seen: Map<number, { readonly count: number; readonly stretch: number }>;
}

export class CodeUse {
  /** What everything depends on: the code outside of functions, and what has run at boot and in the setup. */
  readonly shared = new Set<string>();
  /** What has run for an operation while no other request was open. */
  readonly byOperation = new Map<string, Set<string>>();
  private readonly isOfSetup: (request: PlanOperation) => boolean;
  private modules: Watched[] = [];
  /** What has run in several stretches of one process. */
  private readonly repeated = new Set<string>();
  private taken = new Set<string>();
  private operationsTaken = new Set<string>();
  /** Those of the present stretch. None until the setup is over. */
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

  /** The operations that were sent since the last call, and the code that has run, without the shared code. */
  take(): { readonly operations: ReadonlySet<string>; readonly code: ReadonlySet<string> } {
    this.look();
    const taken = { operations: this.operationsTaken, code: this.taken };
    [this.operationsTaken, this.taken] = [new Set(), new Set()];
    return taken;
  }

  /** What a process that is still up has run, and none in more than one stretch. It may have set up something for all later requests. */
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
