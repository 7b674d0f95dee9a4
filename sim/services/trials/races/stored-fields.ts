/**
 * Varies one stored field of a request. Two identical bookings of a seat write the same name, which hides the
 * race, while two that differ in every field book different seats.
 */
import { isPlainInsert } from "../../calls/actions.ts";
import { fieldsOf, jsonOf } from "../../workloads/openapi/json.ts";
import { mapData } from "../../workloads/recorded/http-request.ts";
import { madeUp } from "../../workloads/recorded/made-up.ts";
import type { BodyField, RequestSource } from "../../workloads/request-source.ts";
import { sentCallsIn } from "../observation.ts";
import { namesIn } from "../orders.ts";
import { valuesIn } from "../outcome.ts";
import type { Survey } from "../survey.ts";
import type { Candidate, Surveyed } from "../surveyed.ts";
import { exposureOf } from "./likelihood.ts";

const FIELDS_MAX = 6;
const [DATE, CLOCK] = [/^\d{4}-\d\d-\d\d/, /(?<=^|^[\d-]{10}[T ])\d\d:\d\d/];
const FORMS = Object.entries({
  email: /^\S+@\S+$/,
  url: /^https?:/,
  uuid: /^[\da-f-]{36}$/,
  phone: /^\+\d+$/,
  "like.000000": /^\d+$/,
});

/** Makes up another value of the same format. The original is not reused, since it may be private. */
export function otherValue(value: string | number, seed: string): string | number {
  if (typeof value === "number") return value === 2 ? 1 : 2;
  return madeUp(FORMS.find(([, pattern]) => pattern.test(value))?.[0] ?? "word", seed);
}

/** The fields and values of a request's body. Empty if the request source cannot modify fields. */
export function bodyFieldsOf({ source, seen }: Surveyed): BodyField[] {
  if (source.withField === undefined) return [];
  const text = sentCallsIn(seen)[0]?.request.body ?? "";
  const body = /^\s*\{/.test(text) ? fieldsOf(jsonOf(text)) : Object.fromEntries(new URLSearchParams(text));
  const fields: BodyField[] = [];
  mapData(body, { part: "body", path: [], name: "" }, (value, { path, isKey }) => {
    if (isKey !== true) fields.push({ path, value });
    return value;
  });
  return fields;
}

export function withFields(of: Surveyed, fields: readonly BodyField[]): Surveyed {
  const { source } = of;
  const request: RequestSource["request"] = (...choice) => {
    const usual = source.request(...choice);
    const input = fields.reduce(
      (data, field) => source.withField?.(data, field) ?? data,
      usual?.input ?? null,
    );
    return usual && { ...usual, input };
  };
  return { ...of, source: { ...source, request } };
}

/**
 * Returns one variant of the operation per stored body field, with that field changed. The same seed gives
 * the same values.
 */
export function withOtherFields(of: Surveyed, seed: string): Surveyed[] {
  const stored = new Set(
    of.seen.effects.flatMap(({ row, count }) => (count > 0 ? valuesIn(row).map(String) : [])),
  );
  return bodyFieldsOf(of)
    .filter(({ value }) => of.isRemembered || stored.has(String(value)))
    .slice(0, FIELDS_MAX)
    .map(({ path, value }) => withFields(of, [{ path, value: otherValue(value, seed) }]));
}

/**
 * Returns variants whose time range is shifted by half, widened, or started earlier. The last two suit fixed
 * time slots.
 */
export function withOverlappingTimes(of: Surveyed): Surveyed[] {
  const fields = bodyFieldsOf(of).map(({ path, value }) => ({ path, text: String(value) }));
  const form = fields.some(({ text }) => CLOCK.test(text)) ? CLOCK : DATE;
  const msOf = (text: string): number =>
    Date.parse(`${DATE.exec(text)?.[0] ?? "2000-01-01"}T${CLOCK.exec(text)?.[0] ?? "00:00"}Z`);
  const times = fields.filter(({ text }) => form.test(text) && !Number.isNaN(msOf(text)));
  const startMs = Math.min(...times.map(({ text }) => msOf(text)));
  const lengthMs = Math.max(...times.map(({ text }) => msOf(text))) - startMs || 3_600_000;
  const movedBy = (start: number, end: number): BodyField[] =>
    times.map(({ path, text }) => {
      const iso = new Date(msOf(text) + lengthMs * (msOf(text) === startMs ? start : end)).toISOString();
      return { path, value: text.replace(DATE, iso.slice(0, 10)).replace(CLOCK, iso.slice(11, 16)) };
    });
  return [movedBy(0.5, 0.5), movedBy(-1, 1), movedBy(-1, 0)]
    .filter((moved) => moved.some(({ value }, at) => value !== times[at]?.text))
    .map((moved) => withFields(of, moved));
}

/**
 * Whether one request could overwrite the other's data. Plain inserts cannot, and identical requests already
 * reveal their races.
 */
function mayOverwrite(of: Surveyed): boolean {
  if (of.isRemembered || of.storesLocally || of.calls.length === 0) return true;
  const writes = of.calls.filter((call) => namesIn(call, "writes").length > 0);
  return exposureOf(of, of) > 0 && !writes.every(({ request }) => isPlainInsert(request));
}

/**
 * Finds a variant of the request that stores another value and is rejected after the original. Null if none
 * exists, or if `paired` is one.
 * @param paired the variant that the operation is already raced against
 */
export async function findRival(
  survey: Survey,
  of: Surveyed,
  paired: Candidate | null,
): Promise<Candidate | null> {
  const variants = mayOverwrite(of) ? withOtherFields(of, "rival") : [];
  const after = [...of.before, of.request];
  if (variants.length === 0 || (await survey.variant(of, {}, after)) !== null) return null;
  const hasOtherRequest = paired !== null && paired.request !== of.request;
  if (hasOtherRequest && (await survey.variant(of, paired.choice, after)) === null) return null;
  for (const variant of variants) {
    const rival = await survey.variant(variant, {});
    if (rival !== null && (await survey.variant(variant, {}, after)) === null) return rival;
  }
  return null;
}
