/**
 * Guesses from its values what a third-party call does. A stub cannot know whether a POST charges a card or
 * checks a captcha.
 */
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import type { Effect } from "../../stores/effect.ts";
import { jsonOrText } from "../../stores/store.ts";
import { wordsOf } from "../../workloads/openapi/json.ts";
import { renamed } from "../aliases.ts";
import { answersOf, type Observation } from "../observation.ts";
import { isTime, leavesOf, type RowChange, Variation } from "../outcome.ts";

/**
 * Routes that take numbers but, according to their documentation, place no order: Stripe's sessions,
 * calculations and unconfirmed intents, PayPal's uncaptured orders, and the OpenAI and Anthropic model APIs.
 */
const ONLY_PREPARES =
  /\/v1\/(?:checkout\/sessions|payment_intents|tax\/calculations|chat\/completions|embeddings|messages|responses)$|\/v2\/checkout\/orders$/;
/**
 * Matches routes that order something. A shipment or capture has no quantity, so only its route shows that it
 * is an order.
 */
const ORDER_ROUTE =
  /\b(?:charge|pay|payment|payout|refund|transfer|capture|debit|withdraw|withdrawal|invoice|subscription|purchase|order|shipment|booking)s?\b/;
const QUESTION_ROUTE =
  /\b(?:track|analytics|metric|event|log|quote|rate|estimate|tax|validate|verify|check|search|preview|intent|session)s?$/;
const ID = /(?:^|[._])ids?(?:\[\])?$|Ids?(?:\[\])?$|_id\]$/;

const pathOf = ({ row }: Effect): string =>
  typeof row["path"] === "string" ? (row["path"].split("?")[0] as string) : "";
const answerValuesOf = ({ answer }: LiveCall) => leavesOf(jsonOrText(answer?.body ?? ""));

/**
 * The HTTP calls to one third-party route. `table` is the name under which that route's calls are recorded as
 * effects.
 */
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
 * Whether a provider call places an order: it sends a quantity, such as an amount or count, and is not just a
 * query. Ids and timestamps are not quantities. If there is no quantity, the route name decides.
 */
export function placesOrder({ table, after }: RowChange, seen: Observation): boolean {
  const [call] = callsTo(table, seen);
  if (call === undefined) return false;
  const { headers, access, body = "" } = call.request;
  if (ONLY_PREPARES.test(access?.writes[0] ?? "") && !/^"?true"?$/.test(after?.get("body.confirm") ?? ""))
    return false;
  // In a form, all values are strings. In JSON, a string of digits is a code and not a quantity, unless it
  // has a decimal point.
  const isForm = headers?.["content-type"]?.includes("x-www-form-urlencoded") === true;
  const quantity = isForm ? /^"-?[1-9]\d{0,7}(?:\.\d+)?"$|^"0\.\d+"$/ : /^-?[1-9]\d*$|^"?-?\d+\.\d+"?$/;
  // A stub stores a JSON body as a plain string if the content type is not JSON, so parse it here.
  const unparsed = (after?.has("body") === true ? leavesOf(jsonOrText(body)) : [])
    .filter(([, value]) => !isTime(value))
    .map(([path, value]) => [path, JSON.stringify(value)] as const);
  const hasQuantity = [...(after ?? []), ...unparsed].some(
    ([name, value]) => !ID.test(name) && value.split(", ").some((item) => quantity.test(item)),
  );
  // A call is a query and not an order if it returns a new number, such as a price, or a link or secret for
  // the client.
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

/**
 * Third-party routes that are not called to order or pay for something. A missing or duplicate call is only a
 * warning.
 */
export function routesWithoutOrder(seen: Observation): string[] {
  const { rows } = new Variation(() => true).outcomeOf(seen);
  const tables = rows.filter((row) => callsTo(row.table, seen).length > 0 && !placesOrder(row, seen));
  return tables.map(({ table }) => table);
}

/**
 * Whether a later call has a value that the provider gave for an earlier one, as a refund has the id of its
 * charge.
 */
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
