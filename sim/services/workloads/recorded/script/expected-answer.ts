/** Many services answer a failure with 200 or a redirect. So a step keeps what signalled success in its recorded answer. */
import { type Fields, fieldsOf, isObject, textOf } from "../../openapi/json.ts";
import { isGenerated, isRead } from "../http-request.ts";
import type { Reply } from "../response-parts.ts";
import type { RecordedStep } from "./script.ts";
import type { Exchange } from "./select-requests.ts";

type Expected = Pick<RecordedStep, "answer" | "redirect">;

/** Any value of a field, or any segment of a path. */
const ANY = "*";
/** The page that the request came from, which is another one in a replay. */
const BACK = "back";
const CODE = /^(?:(?:status|err|error|ret|result|response)_?)?code$|^(?:errno|ret|rc)$/i;
const STATUS = /^(?:status|stat|result|ok|success|succeeded|error)$/i;
const SUCCESS = /^(?:0|200|ok|success|true)$/i;
/** A failure has these too. */
const MESSAGE = /^(?:message|msg|description|errors?|request(?:_?id)?|timestamp)$/i;
const FIELDS_MAX = 3;

function signalsOf(body: Fields): [string, unknown][] {
  const hasMessage = "message" in body || "msg" in body;
  return Object.entries(body).filter(([name, value]) => {
    if (typeof value === "object") return false;
    const text = JSON.stringify(value).replaceAll('"', "");
    if (CODE.test(name)) return SUCCESS.test(text) || (hasMessage && /^(?:\d{1,2}|20+)$/.test(text));
    // A resource has a status of its own, which changes.
    if (!STATUS.test(name) || "id" in body || "_id" in body) return false;
    return name === "error" ? /^(?:0|false)$/.test(text) : SUCCESS.test(text) && (text !== "0" || hasMessage);
  });
}

/** @param mayStay whether a name of a field, or a segment of a path, may be written */
export function expectedOf(
  { request, reply }: Exchange,
  isSignIn: boolean,
  mayStay: { readonly field: (name: string) => boolean; readonly segment: (word: string) => boolean },
): Expected {
  if (reply === undefined) return {};
  // The first login of an account often leads elsewhere than later ones.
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

/** What the recording had in place of this reply. Undefined if they agree. */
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
