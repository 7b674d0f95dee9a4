/** What a call to a provider does, as far as its values show. A stand-in does not know whether a POST charges a card or checks a captcha. */
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import type { Effect } from "../../effects/effect.ts";
import { jsonOrText } from "../../effects/store.ts";
import { wordsOf } from "../../workloads/openapi/json.ts";
import { renamed } from "../aliases.ts";
import { answersOf, type Observation } from "../observation.ts";
import { isTime, leavesOf, type RowChange, Variation } from "../outcome.ts";

/**
 * By their documentation these move nothing, though they carry numbers: Stripe's sessions, calculations and unconfirmed intents,
 * PayPal's orders before their capture, and the models of OpenAI and Anthropic.
 */
const ONLY_PREPARES =
  /\/v1\/(?:checkout\/sessions|payment_intents|tax\/calculations|chat\/completions|embeddings|messages|responses)$|\/v2\/checkout\/orders$/;
/** A shipment or a capture has no quantity, and nothing but its route tells it from a notification. */
const ORDER_ROUTE =
  /\b(?:charge|pay|payment|payout|refund|transfer|capture|debit|withdraw|withdrawal|invoice|subscription|purchase|order|shipment|booking)s?\b/;
const QUESTION_ROUTE =
  /\b(?:track|analytics|metric|event|log|quote|rate|estimate|tax|validate|verify|check|search|preview|intent|session)s?$/;
const ID = /(?:^|[._])ids?(?:\[\])?$|Ids?(?:\[\])?$|_id\]$/;

const pathOf = ({ row }: Effect): string =>
  typeof row["path"] === "string" ? (row["path"].split("?")[0] as string) : "";
const answerValuesOf = ({ answer }: LiveCall) => leavesOf(jsonOrText(answer?.body ?? ""));

/** The calls that have made the effects of this route. */
export function callsTo(table: string, { calls, effects, aliases }: Observation): LiveCall[] {
  const paths = new Set(effects.filter((effect) => effect.table === table).map(pathOf));
  return calls.filter(
    ({ from, request: { protocol, access } }) =>
      from !== CLIENTS &&
      protocol.startsWith("http") &&
      access?.writes.some((path) => paths.has(renamed(path, aliases))),
  );
}

/**
 * It tells the provider a quantity, such as an amount or a count, and does not merely ask for one. Ids and times are none. Without
 * a quantity, its route decides.
 */
export function placesOrder({ table, after }: RowChange, seen: Observation): boolean {
  const [call] = callsTo(table, seen);
  if (call === undefined) return false;
  const { headers, access, body = "" } = call.request;
  if (ONLY_PREPARES.test(access?.writes[0] ?? "") && !/^"?true"?$/.test(after?.get("body.confirm") ?? ""))
    return false;
  // In a form all values are texts. In JSON a text of digits is a code, unless it has a decimal point.
  const isForm = headers?.["content-type"]?.includes("x-www-form-urlencoded") === true;
  const quantity = isForm ? /^"-?[1-9]\d{0,7}(?:\.\d+)?"$|^"0\.\d+"$/ : /^-?[1-9]\d*$|^"?-?\d+\.\d+"?$/;
  // A stand-in keeps JSON as a text if its content type does not announce it.
  const unparsed = (after?.has("body") === true ? leavesOf(jsonOrText(body)) : [])
    .filter(([, value]) => !isTime(value))
    .map(([path, value]) => [path, JSON.stringify(value)] as const);
  const hasQuantity = [...(after ?? []), ...unparsed].some(
    ([name, value]) => !ID.test(name) && value.split(", ").some((item) => quantity.test(item)),
  );
  // It learns a price or a score, or gets a link or a secret with which its client goes on.
  const told = JSON.stringify(answersOf(seen).map(({ output }) => output));
  const isNews = ([path, value]: [string, unknown]): boolean =>
    !ID.test(path) &&
    !isTime(value) &&
    !body.includes(String(value)) &&
    (typeof value === "number"
      ? value !== 0
      : /^\S{16,}$/.test(String(value)) && told.includes(String(value)));
  const route = wordsOf(table).join(" ");
  return hasQuantity
    ? !answerValuesOf(call).some(isNews)
    : ORDER_ROUTE.test(route) && !QUESTION_ROUTE.test(route);
}

/** The routes of providers whose calls place no order, so that one more or less only warns. */
export function routesWithoutOrder(seen: Observation): string[] {
  const { rows } = new Variation(() => true).outcomeOf(seen);
  const tables = rows.filter((row) => callsTo(row.table, seen).length > 0 && !placesOrder(row, seen));
  return tables.map(({ table }) => table);
}

/** Whether a later call has a value that the provider gave for an earlier one, as a refund has the id of its charge. */
export function refersToAnswer(later: RowChange, earlier: RowChange, seen: Observation): boolean {
  const given = callsTo(earlier.table, seen).flatMap((call) =>
    answerValuesOf(call)
      .map(([, value]) => String(value))
      .filter((value) => /\d/.test(value) && call.request.body?.includes(value) !== true),
  );
  return callsTo(later.table, seen).some(({ request }) =>
    given.some((value) => request.summary.includes(value)),
  );
}
