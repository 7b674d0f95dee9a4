/**
 * The shrinking search for systems whose runs are expensive, because each run starts programs. It builds up
 * from the parts that the counterexample probably needs, so even its first runs are small. It spends its runs
 * on removing parts, not on rounding times.
 */
import type { Violation } from "../contract/invariant.ts";
import type { Plan, PlanOperation } from "../contract/plan.ts";
import type { Registry } from "../registry/registry.ts";
import { wholeMicros } from "../world/quantities/quantity-text.ts";
import type { Attempts } from "./attempts.ts";
import { cut, momentsOf, withTimes } from "./earlier-times.ts";
import { endEarly, endedAt } from "./end-early.ts";
import { type ExplicitChoice, choicesOf, withChoices } from "./milder-choices.ts";
import { keepLikely } from "./minimize.ts";
import { shortenQuorumPhase } from "./quorum-phase.ts";
import { removeFaults, withFaults } from "./remove-faults.ts";
import { removeIdleClients } from "./remove-machines.ts";
import { keepingOperations, withOperations } from "./remove-operations.ts";
import { simplifyWorld, usualSettings } from "./simplify-world.ts";
import { narrowFaults } from "./weaken-faults.ts";

export async function quickSearch(attempts: Attempts, registry: Registry): Promise<void> {
  await shortenQuorumPhase(attempts);
  await keepNearOperations(attempts);
  await keepNearFaults(attempts);
  await endEarly(attempts, registry);
  await healEarly(attempts);
  await attempts.withShortRuns(withoutIdleEnd, async () => {
    await simplifyWorld(attempts);
    await usualSettings(attempts);
    await keepHarshChoices(attempts, registry);
    await narrowFaults(attempts);
    await skipWarmUps(attempts);
    await closeGaps(attempts);
  });
  // Repeat until nothing shrinks: a part that was needed before other parts moved or were removed may now be
  // unnecessary.
  for (let before = Infinity; partCount(attempts.plan) < before;) {
    before = partCount(attempts.plan);
    await removeFaults(attempts);
    for (const left of attempts.plan.operations.toReversed()) {
      await attempts.attempt(keepingOperations(attempts.plan, (each) => each !== left));
    }
    if (attempts.plan.otherChoices === "mildest") await keepHarshChoices(attempts, registry);
  }
  await removeIdleClients(attempts);
}

function partCount({ operations, faults, changes = [], choices = {} }: Plan): number {
  return operations.length + faults.length + changes.length + Object.keys(choices).length;
}

/**
 * Tries to end the fault phase soon after its last event, allowing first one and then four operation
 * deadlines. This saves time, because timers and polling make idle periods as expensive to simulate as busy
 * ones.
 */
async function healEarly(attempts: Attempts): Promise<void> {
  const { plan } = attempts;
  const lastMs = momentsOf(plan).findLast((ms) => ms < plan.phases.healMs) ?? 0;
  for (const deadlines of [1, 4]) {
    const healMs = Math.ceil(lastMs + deadlines * plan.deadlineMs);
    if (await attempts.attempt(withTimes(plan, (ms) => Math.min(ms, healMs)))) return;
  }
}

function withoutIdleEnd(plan: Plan): Plan {
  return endedAt(plan, Math.min(plan.phases.endMs, (momentsOf(plan).at(-1) ?? 0) + plan.deadlineMs));
}

function rankedBy<T>(items: readonly T[], rank: (item: T) => number): T[] {
  return items.toSorted((a, b) => rank(a) - rank(b));
}

/**
 * Operations and faults are ranked by their distance in time from the counterexample. This factor increases
 * the distance of those that come later, or concern another machine or key, since they are less likely to
 * matter.
 */
const UNLIKELY = 4;

/**
 * The distance of a period from the nearest operation of the counterexample, or from time zero if that has no
 * operations.
 */
function distanceMs({ operations }: Violation, startMs: number, endMs: number): number {
  const distances = operations.map(({ callUs, returnUs }) =>
    Math.max(1, callUs / 1000 - endMs, (startMs - returnUs / 1000) * UNLIKELY ** 2),
  );
  return distances.length === 0 ? startMs : Math.min(...distances);
}

async function keepNearOperations(attempts: Attempts): Promise<void> {
  const { plan, violation } = attempts;
  const counterexample = violation.operations;
  const machineOf = new Map(plan.clients.map(({ id, machine }) => [id, machine]));
  const isOfKey = ({ key }: PlanOperation): boolean =>
    counterexample.length === 0 || counterexample.some((each) => each.key === key);
  // Always keep the last operation on the key, because many invariants check what it reads.
  const last = plan.operations.findLast(isOfKey);
  const isSure = (operation: PlanOperation): boolean =>
    operation === last || counterexample.some(({ id }) => id === operation.id);
  const ranked = rankedBy(
    plan.operations.filter((each) => !isSure(each)),
    (operation) => {
      const { atMs, client, f } = operation;
      const likenesses = [
        isOfKey(operation),
        counterexample.some((each) => machineOf.get(each.client) === machineOf.get(client)),
        counterexample.some((each) => each.f === f),
      ];
      return distanceMs(violation, atMs, atMs) * UNLIKELY ** likenesses.filter((isLike) => !isLike).length;
    },
  );
  // Start the warm-up operations together: a few concurrent ones can replace many sequential ones, or a fault
  // that made them overlap.
  const warmUps = new Set(warmUpsOf(attempts));
  const likely = ranked.filter((each) => warmUps.has(each)).slice(0, GATHERED_MAX);
  const atMs = warmUpTimeMs(attempts);
  const gather = (kept: ReadonlySet<PlanOperation>): Promise<boolean> =>
    attempts.attempt(
      withOperations(
        plan,
        plan.operations.flatMap((each) => (kept.has(each) ? { ...each, atMs } : isSure(each) ? each : [])),
      ),
    );
  if (await gather(new Set(likely))) return keepLikely(likely, gather);
  await keepLikely(ranked, (kept) =>
    attempts.attempt(keepingOperations(plan, (each) => isSure(each) || kept.has(each))),
  );
}

/** The operations that precede those of the counterexample. Often they only serve to open connections. */
function warmUpsOf({ plan, violation }: Attempts): PlanOperation[] {
  const counterexample = plan.operations.filter(({ id }) =>
    violation.operations.some((each) => each.id === id),
  );
  return plan.operations.filter(
    ({ atMs }) => counterexample.length > 0 && counterexample.every((each) => atMs < each.atMs),
  );
}

const GATHERED_MAX = 8;
const WARM_UP_MS = 100;

/**
 * When to send warm-up operations: shortly before the counterexample's first operation, and before the last
 * fault that overlaps it.
 */
function warmUpTimeMs({ plan, violation }: Attempts): number {
  const [first] = rankedBy(violation.operations, ({ callUs }) => callUs);
  const [callMs, returnMs] = [(first?.callUs ?? 0) / 1000, (first?.returnUs ?? 0) / 1000];
  const active = plan.faults.filter(({ startMs, endMs }) => startMs < returnMs && endMs > callMs);
  const [last] = rankedBy(active, ({ startMs }) => -startMs);
  return Math.max(0, Math.floor(Math.min(callMs, last?.startMs ?? callMs)) - WARM_UP_MS);
}

const COLD_DELAYS_MS = [2, 5, 10, 20] as const;

/**
 * Tries to remove the warm-up operations. The remaining operations then take longer to reach the step at
 * which a fault struck, so the faults are delayed to match.
 */
async function skipWarmUps(attempts: Attempts): Promise<void> {
  const warmUps = warmUpsOf(attempts);
  const cold = keepingOperations(attempts.plan, (each) => !warmUps.includes(each));
  const firstMs = Math.min(...cold.operations.map(({ atMs }) => atMs));
  for (const delayMs of warmUps.length === 0 ? [] : COLD_DELAYS_MS) {
    const faults = cold.faults
      .map((fault) => ({ ...fault, startMs: wholeMicros(Math.max(fault.startMs, firstMs) + delayMs) }))
      .filter(({ startMs, endMs }) => startMs <= endMs);
    if (await attempts.attempt(withFaults(cold, faults))) return;
  }
}

async function keepNearFaults(attempts: Attempts): Promise<void> {
  const { plan, violation } = attempts;
  const ranked = rankedBy(plan.faults, ({ startMs, endMs }) => distanceMs(violation, startMs, endMs));
  await keepLikely(ranked, (kept) => attempts.attempt(withFaults(plan, among(plan.faults, kept))));
}

/**
 * The search considers only this many random choices. Finding others would take hundreds of runs, so if these
 * are not enough, the plan keeps taking its choices from its seed.
 */
const CHOICES_MAX = 32;

/**
 * Sets every random choice to its mildest outcome (such as the shortest delay), except those that the failure
 * needs. The most extreme choices of the counterexample's operations are tried first.
 */
async function keepHarshChoices(attempts: Attempts, registry: Registry): Promise<void> {
  const { plan, violation } = attempts;
  if (await attempts.attempt(withChoices(plan, []))) return;
  const choices =
    plan.otherChoices === "mildest" ? Object.entries(plan.choices ?? {}) : await choicesOf(plan, registry);
  const isOfCounterexample = (identity: string): boolean =>
    violation.operations.some(({ id }) => identity.includes(` ${id} `));
  const ranked = rankedBy(
    choices,
    ([identity, quantile]) => (isOfCounterexample(identity) ? 0 : 1) - quantile,
  );
  const keep = (kept: ReadonlySet<ExplicitChoice>): Promise<boolean> =>
    attempts.attempt(withChoices(plan, among(choices, kept)));
  const likely = plan.otherChoices === "mildest" ? ranked : ranked.slice(0, CHOICES_MAX);
  if (plan.otherChoices === "mildest" || (await keep(new Set(likely)))) await keepLikely(likely, keep);
}

const GAPS_MS = [10, 100, 300, 1000, 3000] as const;

/** Removes each idle period of the plan, or else shortens it to a round length. */
async function closeGaps(attempts: Attempts): Promise<void> {
  for (let left = momentsOf(attempts.plan).length; left > 1; left--) {
    const { plan } = attempts;
    const [fromMs = 0, toMs = 0] = momentsOf(plan).slice(-left);
    const leave = (gapMs: number): Promise<boolean> =>
      attempts.attempt(cut(plan, toMs, wholeMicros(toMs - fromMs - gapMs)));
    if (await leave(0)) continue;
    for (let gaps = GAPS_MS.filter((gapMs) => gapMs * 1.5 < toMs - fromMs); gaps.length > 0;) {
      const middle = gaps.length >> 1;
      gaps = (await leave(gaps[middle] ?? 0)) ? gaps.slice(0, middle) : gaps.slice(middle + 1);
    }
  }
  await attempts.attempt(withTimes(attempts.plan, Math.floor));
}

function among<T>(items: readonly T[], kept: ReadonlySet<T>): T[] {
  return items.filter((each) => kept.has(each));
}
