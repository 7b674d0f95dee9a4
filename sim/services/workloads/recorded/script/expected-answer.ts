/**
 * Describes what a successful response looks like for each recorded request, since many services report
 * failure with a 200.
 */
import { type Fields, fieldsOf, isObject, textOf } from "../../openapi/json.ts";
import { isGenerated, isRead } from "../http-request.ts";
import type { Reply } from "../response-parts.ts";
import type { RecordedStep } from "./script.ts";
import type { RecordedExchange } from "./select-requests.ts";

type Expected = Pick<RecordedStep, "answer" | "redirect">;

/** Matches any field value or path segment. */
const ANY = "*";
/** Means a redirect back to the referring page, whose URL differs in a replay. */
const BACK = "back";
const CODE = /^(?:(?:status|err|error|ret|result|response)_?)?code$|^(?:errno|ret|rc)$/i;
const STATUS = /^(?:status|stat|result|ok|success|succeeded|error)$/i;
const SUCCESS = /^(?:0|200|ok|success|true)$/i;
/** Matches fields that appear in both error and success responses, and so do not signal success. */
const MESSAGE = /^(?:message|msg|description|errors?|request(?:_?id)?|timestamp)$/i;
const FIELDS_MAX = 3;

function signalsOf(body: Fields): [string, unknown][] {
  const hasMessage = "message" in body || "msg" in body;
  return Object.entries(body).filter(([name, value]) => {
    if (typeof value === "object") return false;
    const text = JSON.stringify(value).replaceAll('"', "");
    if (CODE.test(name)) return SUCCESS.test(text) || (hasMessage && /^(?:\d{1,2}|20+)$/.test(text));
    // Ignore `status` in a body with an id: that is the resource's own status, which changes.
    if (!STATUS.test(name) || "id" in body || "_id" in body) return false;
    return name === "error" ? /^(?:0|false)$/.test(text) : SUCCESS.test(text) && (text !== "0" || hasMessage);
  });
}

/**
 * Derives the expected response. @param mayStay whether a field name or path segment is safe to write to the
 * script
 */
export function expectedOf(
  { request, reply }: RecordedExchange,
  isSignIn: boolean,
  mayStay: { readonly field: (name: string) => boolean; readonly segment: (word: string) => boolean },
): Expected {
  if (reply === undefined) return {};
  // Expect no fixed response from a sign-in, since an account's first login often redirects elsewhere than
  // later ones.
  const isFixed = !isRead(request) && !isSignIn;
  if (reply.redirect !== undefined && isFixed) {
    const referer = textOf(request.headers["referer"]);
    if (URL.canParse(referer) && new URL(referer).pathname === reply.redirect) return { redirect: BACK };
    return { redirect: reply.redirect.replaceAll(/[^/]+/g, (word) => (mayStay.segment(word) ? word : ANY)) };
  }
  const { body } = reply.parts;
  if (reply.status >= 300 || !isObject(body)) return {};
  const signals = signalsOf(body);
  const names = Object.keys(isFixed && signals.length === 0 ? body : {})
    .filter((name) => /^[a-z_]\w*$/i.test(name) && !isGenerated(name) && mayStay.field(name))
    .filter((name) => ![MESSAGE, CODE, STATUS].some((each) => each.test(name)))
    .slice(0, FIELDS_MAX);
  const fields = [...signals, ...names.map((name): [string, unknown] => [name, ANY])];
  return fields.length === 0 ? {} : { answer: Object.fromEntries(fields) };
}

/** Describes what the recorded response had that this reply lacks. Returns undefined if they match. */
export function differenceOf(
  { answer = {}, redirect, status }: RecordedStep,
  reply: Reply,
): string | undefined {
  if (redirect !== undefined) {
    const [wanted = [], got = []] = [redirect, reply.redirect ?? ""].map((path) =>
      path.split("/").filter(Boolean),
    );
    const isSamePlace =
      redirect === BACK ||
      (wanted.length === got.length && wanted.every((word, at) => word === ANY || word === got[at]));
    if (reply.redirect === undefined || !isSamePlace || reply.status !== (status ?? reply.status))
      return `${status ?? "a redirect"} ${redirect === BACK ? BACK : `to ${redirect}`}`;
  }
  const body = fieldsOf(reply.parts.body);
  const entries = Object.entries(answer);
  const [name, value] = entries.find(([key, each]) => each !== ANY && body[key] !== each) ?? [];
  if (name !== undefined) return `${name}: ${JSON.stringify(value)}`;
  const names = entries.flatMap(([key, each]) => (each === ANY ? key : []));
  return names.length === 0 || names.some((key) => key in body) ? undefined : names.join(", ");
}
