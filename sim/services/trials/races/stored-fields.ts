/**
 * Varies one stored field of a request. Two equal requests for one seat overwrite it with the same name, so the state looks right.
 * Two that differ in every field ask for different seats.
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
const FORMS = Object.entries({
  email: /^\S+@\S+$/,
  url: /^https?:/,
  uuid: /^[\da-f-]{36}$/,
  phone: /^\+\d+$/,
  "like.000000": /^\d+$/,
});

/** Keeps only the form of the value, which may be private. */
function otherValue(value: string | number, seed: string): string | number {
  if (typeof value === "number") return value === 2 ? 1 : 2;
  return madeUp(FORMS.find(([, pattern]) => pattern.test(value))?.[0] ?? "word", seed);
}

/** The operation with another value in one body field, for each field that it stores. Equal seeds give equal values. */
export function withOtherFields(of: Surveyed, seed: string): Surveyed[] {
  const { source, seen, isRemembered } = of;
  const { withField } = source;
  if (withField === undefined) return [];
  const text = sentCallsIn(seen)[0]?.request.body ?? "";
  const body = /^\s*\{/.test(text) ? fieldsOf(jsonOf(text)) : Object.fromEntries(new URLSearchParams(text));
  const stored = new Set(
    seen.effects.flatMap(({ row, count }) => (count > 0 ? valuesIn(row).map(String) : [])),
  );
  const fields: BodyField[] = [];
  mapData(body, { part: "body", path: [], name: "" }, (value, { path, isKey }) => {
    if (isKey !== true && (isRemembered || stored.has(String(value))))
      fields.push({ path, value: otherValue(value, seed) });
    return value;
  });
  return fields.slice(0, FIELDS_MAX).map((field) => {
    const request: RequestSource["request"] = (...choice) => {
      const usual = source.request(...choice);
      return usual && { ...usual, input: withField(usual.input ?? null, field) };
    };
    return { ...of, source: { ...source, request } };
  });
}

/** Two plain inserts leave two rows, which equal requests show too. */
function mayOverwrite(of: Surveyed): boolean {
  if (of.isRemembered || of.storesLocally || of.calls.length === 0) return true;
  const writes = of.calls.filter((call) => namesIn(call, "writes").length > 0);
  return exposureOf(of, of) > 0 && !writes.every(({ request }) => isPlainInsert(request));
}

/**
 * A request that stores another value, and is accepted only in place of this one. Null if there is none, or if `paired` is one.
 *
 * @param paired the variant that the operation is paired with anyway
 */
export async function findRival(
  survey: Survey,
  of: Surveyed,
  paired: Candidate | null,
): Promise<Candidate | null> {
  const variants = mayOverwrite(of) ? withOtherFields(of, "rival") : [];
  const after = [...of.before, of.request];
  if (variants.length === 0 || (await survey.variant(of, {}, after)) !== null) return null;
  if (
    paired !== null &&
    paired.request !== of.request &&
    (await survey.variant(of, paired.choice, after)) === null
  )
    return null;
  for (const variant of variants) {
    const rival = await survey.variant(variant, {});
    if (rival !== null && (await survey.variant(variant, {}, after)) === null) return rival;
  }
  return null;
}
