/**
 * Finds the provider routes that a service calls once for several requests, as a tracing library does. The number of such calls depends
 * on the time between the requests and not on their overlap, so a single call is no effect of a single request.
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

/** Twice as long as the survey waits for late work. */
const FLUSH_MS = 12_000;
/** The experiments let much time pass, and tokens expire. After this time the system starts again. */
const UPTIME_MS_MAX = 300_000;
/** The other operations that are tried after one that works only once. */
const PARTNERS_MAX = 3;

/** `batched with data`: the calls hold values of the requests, all of which arrive. */
type Delivery = "per request" | "batched" | "batched with data";

/** A route counts as batched only if no operation calls it for each request. */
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
    // A crash loses a batch, which matters if it holds the data of acknowledged requests.
    if (deliveries.size > 0 && !deliveries.has("per request"))
      logs.push({ table, reason: "batched", isOnlyForRaces: deliveries.has("batched with data") });
  }
  return logs;
}

/** Sends two requests one right after the other, and then with a long pause. Null if one of them is rejected. */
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
  // Only the first request may be meant to cause a call, as with a welcome mail.
  if (callCountIn(apart) <= 1) return "per request";
  // A timer that forgets one of two requests makes one call too.
  const dueCount = deliveredCountIn(apart, table);
  if (deliveredCountIn(together, table) < dueCount) return "per request";
  return dueCount > 0 ? "batched with data" : "batched";
}

/** How often the calls to a route hold a value that the requests have sent, or an id or a text that they have received or stored. */
function deliveredCountIn(seen: Observation, table: string): number {
  const answers = answersOf(seen);
  const stored = seen.effects.flatMap((effect) => (effect.table === table ? [] : effect.row));
  const ofRequests = [
    ...valuesIn(answers.map(({ input }) => input)),
    ...valuesIn([stored, answers.map(({ body }) => body)]).filter(isDistinctive),
  ].filter((value) => (typeof value === "string" || typeof value === "number") && !isTime(value));
  // A body that is not JSON is one text, with the values of all requests.
  const countIn = (leaf: string): number =>
    sumOf([...new Set(ofRequests.map(String))], (value) =>
      isDistinctive(value) ? leaf.split(value).length - 1 : Number(leaf === value),
    );
  return sumOf(seen.effects, (effect) =>
    effect.table === table ? effect.count * sumOf(valuesIn(effect.row).map(String), countIn) : 0,
  );
}
