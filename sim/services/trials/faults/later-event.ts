/** Generates a follow-up to a webhook event, so that the two can be delivered in the wrong order. */
import type { Data } from "../../../engine/contract/history.ts";
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { fieldsOf, listOf } from "../../workloads/openapi/json.ts";
import type { Observation } from "../observation.ts";
import { leavesOf } from "../outcome.ts";
import type { Survey } from "../survey.ts";
import type { Surveyed } from "../surveyed.ts";

/** Matches the names of fields that order events: timestamps, sequence numbers and versions. */
const SEQUENCE =
  /^(?:created|timestamp|time|sequence|seq|version|revision)$|(?:created|occurred|updated|sent|event|changed)_?(?:at|on|time)$/i;

/** Returns, as JSON, the input's fields that may hold an event's type or status. */
const kindsIn = (input: Data | undefined): string =>
  JSON.stringify(leavesOf(input).filter(([path]) => /(?:type|status|state|event|action|kind)$/i.test(path)));

/** Returns a copy of `input` whose timestamps and sequence numbers come after those of `earlier`. */
function madeLater(input: Data | undefined, earlier: Data | undefined, name = ""): Data {
  if (Array.isArray(input))
    return input.map((each: Data, at) => madeLater(each, listOf(earlier)[at] as Data));
  if (typeof input === "object" && input !== null)
    return Object.fromEntries(
      Object.entries(input).map(([field, each]) => [
        field,
        madeLater(each, fieldsOf(earlier)[field] as Data, field),
      ]),
    );
  if (!SEQUENCE.test(name)) return input ?? null;
  if (typeof earlier === "number") return earlier + 1;
  const isTime = typeof earlier === "string" && /^\d{4}-\d\d-\d\dT/.test(earlier);
  return isTime ? new Date(Date.parse(earlier) + 60_000).toISOString() : (input ?? null);
}

/**
 * Finds a later event about the same resource that results in a different state. Returns null if there is
 * none.
 */
export async function laterEvent(
  survey: Survey,
  of: Surveyed,
  first: PlanOperation,
  observe: (requests: readonly PlanOperation[]) => Promise<Observation>,
): Promise<PlanOperation | null> {
  const stateAfter = async (...requests: PlanOperation[]): Promise<string | null> => {
    const { answers, effects } = await observe(requests);
    const words = effects
      .flatMap(({ row }) => leavesOf(row))
      .filter(
        ([path, value]) =>
          !/id$/i.test(path) && !SEQUENCE.test(path.replace(/.*\./, "")) && !/\d{4}/.test(String(value)),
      );
    return answers.every((answer) => answer?.isAccepted)
      ? JSON.stringify([...new Set(words.map(String))].sort())
      : null;
  };
  if (JSON.stringify(madeLater(first.input, first.input)) === JSON.stringify(first.input)) return null;
  const alone = await stateAfter(first);
  let fallback: PlanOperation | null = null;
  for (const values of [1, 2, 3, 4, 5]) {
    const other = await survey.variant(of, { values, amount: 2 });
    if (other === null) continue;
    const { f, key, user } = other.request;
    const later = survey.planned({
      f,
      key,
      input: madeLater(other.request.input, first.input),
      ...(user && { user }),
    });
    const state = await stateAfter(first, later);
    if (state === null || state === alone) continue;
    fallback ??= later;
    if (kindsIn(later.input) !== kindsIn(first.input)) return later;
  }
  return fallback;
}
