/**
 * Remembers the reruns of one plan by their random choices. Runs are deterministic, so a rerun whose choices
 * are equivalent to those of an earlier one has the same result, even if its seed differs.
 */
import type { Cause } from "../../engine/kernel/cause.ts";
import { createSeededChooser } from "../../engine/kernel/choices.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import type { LowestEquivalent } from "../../engine/shrink/equivalent-choices.ts";
import type { Experiment, ExperimentResult } from "./experiment.ts";
import type { MadeChoice, TakenChoice } from "./taken-choices.ts";

/** A node of a decision tree: the state of a run after some choices. */
interface Branch {
  /** The next choice that the run makes. */
  choice?: MadeChoice;
  /** Set if the run makes no further choice. */
  result?: ExperimentResult;
  readonly byQuantile: Map<number, Branch>;
}

/** Bounds the memory. */
const RUNS_MAX = 400;

export class KnownReruns {
  private readonly root: Branch = { byQuantile: new Map() };
  private readonly taken: readonly TakenChoice[];
  private readonly lowest: LowestEquivalent;
  private runCount = 0;

  /** @param taken the choices of the plan's own run */
  constructor(taken: readonly TakenChoice[], lowest: LowestEquivalent) {
    this.taken = taken;
    this.lowest = lowest;
  }

  /** Returns the result of a rerun, and calls `run` only if that result is not known. */
  async resultOf(
    experiment: Experiment,
    run: (experiment: Experiment) => Promise<ExperimentResult>,
  ): Promise<ExperimentResult> {
    if (experiment.redraw === undefined) return run(experiment);
    const known = this.find(experiment.redraw);
    if (known !== undefined) return known;
    const { choices, ...result } = await run({ ...experiment, needsChoices: this.runCount < RUNS_MAX });
    if (choices !== undefined && result.kind === "ran") this.add(choices, result);
    return result;
  }

  private find({ choiceCount, seed }: NonNullable<Experiment["redraw"]>): ExperimentResult | undefined {
    const seeded = createSeededChooser(seed);
    let branch: Branch | undefined = this.root;
    for (let index = 0; branch?.choice !== undefined; index++) {
      const { site, causeHash, ordinal }: MadeChoice = branch.choice;
      // A seeded chooser reads only the hash of a cause.
      const quantile: number | undefined =
        index < choiceCount
          ? this.taken[index]?.quantile
          : seeded.quantile(site, { hash: causeHash } as Cause, ordinal);
      if (quantile === undefined) return undefined;
      branch = branch.byQuantile.get(this.lowest(site.label, quantile));
    }
    return branch?.result;
  }

  private add(choices: readonly MadeChoice[], result: ExperimentResult): void {
    let branch = this.root;
    for (const choice of choices) {
      branch.choice ??= choice;
      const quantile = this.lowest(choice.site.label, choice.quantile);
      branch = memoized(branch.byQuantile, quantile, (): Branch => ({ byQuantile: new Map() }));
    }
    branch.result = result;
    this.runCount++;
  }
}
