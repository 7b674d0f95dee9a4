/** Verifies a finding that has operations and faults at certain times: its plan, then the plans near it. */
import { untestedIn, usualEnds, workedIn } from "../check/untested.ts";
import { counted } from "../check/wording.ts";
import type { Operation } from "../contract/history.ts";
import type { Violation } from "../contract/invariant.ts";
import type { Plan } from "../contract/plan.ts";
import { runsPrograms, type StepKind } from "../contract/program-steps.ts";
import type { Outcome } from "../run/outcome.ts";
import { gapsIn } from "./gaps.ts";
import {
  atSteps,
  longer,
  otherSchedules,
  overlapping,
  probing,
  shifted,
  withoutProbe,
} from "./nearby-plans.ts";
import type { Conclusion, VerificationRuns } from "./verification.ts";

/** A plan within these bounds has been shrunk, so its failure needed each part. */
const SMALL = { faultCount: 3, operationCount: 12 };

const KINDS = {
  steps: "with a fault at another step",
  overlaps: "with a request held at a step",
  longer: "with a longer fault",
  shifted: "with a fault earlier or later",
  schedules: "with another schedule",
} as const;

interface Attempts {
  readonly kind: keyof typeof KINDS;
  readonly plans: readonly Plan[];
}

export function verifyPlan(runs: VerificationRuns): Promise<Conclusion> {
  return new NearbySearch(runs).run();
}

class NearbySearch {
  private readonly runs: VerificationRuns;
  private runCount = 0;
  private failure: Conclusion | null = null;
  /** The first plan whose faults have happened. */
  private hitting: Plan | null = null;
  private readonly worked = new Set<string>();

  constructor(runs: VerificationRuns) {
    this.runs = runs;
  }

  async run(): Promise<Conclusion> {
    const { saved, tried, notes } = this.runs;
    const first = await this.attempt(saved, true);
    tried.push("the saved plan");
    if (this.failure !== null) return this.failure;
    const gaps = gapsIn(first.record);
    // With the times at which it ran, which those of its steps refer to.
    let { plan } = first;
    const lists: Attempts[] = [];
    let calm = first;
    if (runsPrograms(plan)) {
      calm = await this.attempt(probing(plan, []), false);
      if (plan.faults.length > 0) tried.push("its operations without faults");
      const missed = plan.faults.map((fault) => first.record.missedFaults?.includes(fault) === true);
      const steps: (readonly StepKind[])[] = [];
      for (const index of plan.faults.keys()) {
        const isAlone = plan.faults.length === 1 || plan.faults.length > SMALL.faultCount;
        const { record } = isAlone
          ? calm
          : await this.attempt(probing(plan, plan.faults.toSpliced(index, 1)), false);
        steps.push(record.steps ?? []);
        if (missed[index] === true) plan = aimedAnew(plan, index, record.steps ?? []);
      }
      const base = plan;
      lists.push(
        { kind: "steps", plans: missed.includes(true) ? [base] : [] },
        ...steps.map((each, index): Attempts => ({ kind: "steps", plans: atSteps(base, index, each) })),
        ...steps.map((_, index): Attempts => ({ kind: "longer", plans: longer(base, index) })),
        { kind: "overlaps", plans: steps.length === 0 ? overlapping(base, calm.record.steps ?? []) : [] },
      );
    }
    for (const index of plan.faults.keys()) lists.push({ kind: "shifted", plans: shifted(plan, index) });
    lists.push({ kind: "schedules", plans: otherSchedules(plan) });
    await this.attemptInTurn(lists);
    if (this.failure !== null) return this.failure;

    const refusal = this.refusalIn(calm);
    if (refusal !== null) return { verdict: "not-tested", reason: refusal };
    if (this.hitting === null)
      return { verdict: "not-tested", reason: `no run had all of its faults: ${gaps.phrases.join("; ")}` };
    for (const phrase of gaps.phrases) notes.add(`In the saved plan, ${phrase}`);
    return { verdict: "repaired", plan: this.hitting };
  }

  /** Takes one of each list in turn, so that the bound leaves out the farthest of each. */
  private async attemptInTurn(lists: readonly Attempts[]): Promise<void> {
    const { options, tried } = this.runs;
    const all = lists
      .flatMap(({ kind, plans }) => plans.map((plan, round) => ({ kind, plan, round })))
      .sort((a, b) => a.round - b.round);
    const done = new Set<string>();
    let count = 0;
    for (const { plan } of all) {
      if (this.failure !== null || this.runCount >= options.runsMax) break;
      count++;
      const identity = JSON.stringify([plan.seed, plan.faults]);
      if (!done.has(identity)) await this.attempt(plan, true);
      done.add(identity);
    }
    for (const [name, text] of Object.entries(KINDS)) {
      const [some, total] = [all.slice(0, count), all].map(
        (list) => list.filter(({ kind }) => kind === name).length,
      ) as [number, number];
      if (some > 0) tried.push(`${some < total ? `${some} of ` : ""}${counted(total, "plan")} ${text}`);
    }
    if (this.failure === null && count < all.length)
      this.runs.notes.add(
        `${counted(all.length - count, "plan")} not tried (those least like the original): the limit is ${counted(options.runsMax, "run")}; raise it with --runs`,
      );
  }

  /** @param hasFaults false if it lacks some of the finding's on purpose */
  private async attempt(plan: Plan, hasFaults: boolean): Promise<Outcome> {
    const outcome = await this.runs.run(plan);
    const { record } = outcome;
    this.runCount++;
    for (const kind of workedIn(record)) this.worked.add(kind);
    const { length: missedCount } = record.missedFaults ?? [];
    const hasHit =
      missedCount === 0 || (plan.faults.length > SMALL.faultCount && missedCount < plan.faults.length);
    if (hasFaults && hasHit) this.hitting ??= plan;
    const violation = this.runs.failuresIn(outcome).find((each) => !this.isOfOtherFinding(each));
    if (violation !== undefined)
      this.failure ??= this.runs.failed(hasFaults ? plan : withoutProbe(plan), violation, outcome);
    return outcome;
  }

  private isOfOtherFinding({ invariant }: Violation): boolean {
    const { saved, options, notes } = this.runs;
    if (invariant === saved.regression?.invariant) return false;
    const [id] = [...options.others].find(([, { regression }]) => regression?.invariant === invariant) ?? [];
    if (id !== undefined) notes.add(`Runs also break ${invariant}, which is the finding ${id}`);
    return id !== undefined;
  }

  /** A fault may have kept an operation of the failing run from succeeding, so a small plan with faults needs all of them. */
  private refusalIn({ record }: Outcome): string | null {
    const { plan, history } = record;
    const { operations, faults, regression } = this.runs.saved;
    if (!runsPrograms(plan)) return this.worked.size === 0 ? (untestedIn(record)?.summary ?? null) : null;
    const needsAll = faults.length > 0 && operations.length <= SMALL.operationCount;
    const needed = (needsAll ? undefined : regression?.worked) ?? operations.map(({ f }) => f);
    const refused = new Set(needed.filter((kind) => !this.worked.has(kind)));
    if (refused.size === 0) return null;
    const ends = usualEnds(history.filter(({ f = "" }: Operation) => refused.has(f)));
    return `${[...refused].join(", ")} succeeded in no run${ends === "" ? "" : `: ${ends}`}`;
  }
}

/** Aims a fault whose step is gone at the nearest one, if possible of the same program. */
function aimedAnew(plan: Plan, index: number, steps: readonly StepKind[]): Plan {
  const fault = plan.faults[index];
  const prefix = fault?.kind === "aimed" ? `${fault.target.split(" ", 2).join(" ")} ` : "";
  const alike = steps.filter(({ name }) => name.startsWith(prefix));
  return atSteps(plan, index, alike)[0] ?? atSteps(plan, index, steps)[0] ?? plan;
}
