/**
 * Finds the external routes that a service calls once for a batch of requests, as a tracing library does. The
 * number of these calls depends on timing rather than on a race, so a call cannot be attributed to one
 * request.
 */
import type { PlanOperation } from "../../engine/contract/plan.ts";
import { sumOf } from "../../engine/kernel/collections.ts";
import { isDistinctive } from "./aliases.ts";
import type { Log } from "./logs.ts";
import { answersOf, inSequence, type Observation } from "./observation.ts";
import { isTime, valuesIn } from "./outcome.ts";
import type { Survey } from "./survey.ts";
import type { Surveyed } from "./surveyed.ts";
import type { TrialRunner } from "./trial-runner.ts";

/** How long to wait for a batch to be flushed: twice the usual wait for background work. */
const FLUSH_MS = 12_000;
/**
 * Restart the system after this much simulated time, because auth tokens may expire during the long waits.
 */
const UPTIME_MS_MAX = 300_000;
/** How many other operations to try as the second request if the first cannot be repeated. */
const PARTNERS_MAX = 3;

/**
 * How a service calls a third-party route. `batched with data`: the batch carries the requests' values, and
 * loses none.
 */
type Delivery = "per request" | "batched" | "batched with data";

/**
 * Finds third-party routes that the service calls in batches. A route is excluded if any operation calls it
 * per request.
 */
export async function findBatchedCalls(survey: Survey): Promise<Log[]> {
  const { runner } = survey.afterEffects;
  const logs: Log[] = [];
  for (const [table, callers] of survey.afterEffects.lateCallers) {
    const deliveries = new Set<Delivery>();
    for (const caller of callers) {
      if (deliveries.has("per request")) break;
      if (runner.site.nowUs() - runner.upUs > UPTIME_MS_MAX * 1000) runner.requireRestart();
      const partners = [caller, ...callers.filter((each) => each !== caller).slice(0, PARTNERS_MAX)];
      for (const partner of partners) {
        const second = await survey.variant(partner, {}, caller.before);
        if (second === null) continue;
        await survey.afterEffects.enter(second.before);
        const delivery = await deliveryOf(runner, table, [caller.request, second.request], [caller, partner]);
        if (delivery === null) continue;
        deliveries.add(delivery);
        break;
      }
    }
    // Ignore a batched route. If its batches hold request data, ignore it only for races, since a crash could
    // lose them.
    if (deliveries.size > 0 && !deliveries.has("per request"))
      logs.push({ table, reason: "batched", isOnlyForRaces: deliveries.has("batched with data") });
  }
  return logs;
}

/**
 * Detects batching by sending two requests back to back, and then with a long pause. Returns null if either
 * is rejected.
 */
async function deliveryOf(
  runner: TrialRunner,
  table: string,
  requests: readonly PlanOperation[],
  operations: readonly Surveyed[],
): Promise<Delivery | null> {
  async function send(pauseMs: number): Promise<Observation | null> {
    const trial = { requests, order: inSequence(0, 1), reads: [], settleMs: FLUSH_MS, pauseMs };
    const seen = await runner.observe(trial);
    if (operations.some(({ isRemembered }) => isRemembered)) runner.requireEmptyMemory();
    return answersOf(seen).every(({ isAccepted }) => isAccepted) ? seen : null;
  }
  const callCountIn = ({ effects }: Observation): number =>
    sumOf(effects, (effect) => (effect.table === table ? effect.count : 0));

  const together = await send(0);
  if (together === null) return null;
  if (callCountIn(together) !== 1) return "per request";
  const apart = await send(FLUSH_MS);
  if (apart === null) return null;
  // The service may intend to call only for the first request, as with a welcome email. That is not batching.
  if (callCountIn(apart) <= 1) return "per request";
  // Check that all data arrived, since a timer that drops one of the two requests also results in a single
  // call.
  const dueCount = deliveredCountIn(apart, table);
  if (deliveredCountIn(together, table) < dueCount) return "per request";
  return dueCount > 0 ? "batched with data" : "batched";
}

/**
 * Counts how often the calls to a route contain a value that the requests sent, or an id or string that they
 * received or stored.
 */
function deliveredCountIn(seen: Observation, table: string): number {
  const answers = answersOf(seen);
  const stored = seen.effects.flatMap((effect) => (effect.table === table ? [] : effect.row));
  const ofRequests = [
    ...valuesIn(answers.map(({ input }) => input)),
    ...valuesIn([stored, answers.map(({ body }) => body)]).filter(isDistinctive),
  ].filter((value) => (typeof value === "string" || typeof value === "number") && !isTime(value));
  // Count the request values in a string as substrings, because a non-JSON body holds the values of all
  // requests in one string.
  const countIn = (leaf: string): number =>
    sumOf([...new Set(ofRequests.map(String))], (value) =>
      isDistinctive(value) ? leaf.split(value).length - 1 : Number(leaf === value),
    );
  return sumOf(seen.effects, (effect) =>
    effect.table === table ? effect.count * sumOf(valuesIn(effect.row).map(String), countIn) : 0,
  );
}
