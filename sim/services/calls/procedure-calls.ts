/**
 * GraphQL posts reads and writes alike, and answers 200 to most errors. A batch of tRPC answers 207. This gives such a call the
 * meaning that a plain HTTP request would have.
 */
import { tryJson } from "../../engine/text/try-json.ts";
import { isErrorBody } from "./error-body.ts";

type Fields = Readonly<Record<string, unknown>>;
type Rules = readonly (readonly [pattern: RegExp, status: number])[];

const fieldsOf = (value: unknown): Fields => Object(value ?? {}) as Fields;
const statusBy = (rules: Rules, text: string): number | undefined =>
  rules.find(([pattern]) => pattern.test(text))?.[1];
const isErrorStatus = (value: unknown): value is number =>
  typeof value === "number" && value >= 400 && value < 600;

/** Some APIs take all their procedures by `GET`, such as `GET /api/createPad`. */
export const WRITING_GET =
  /^GET \S*\/(?:create|add|append|set|update|delete|remove|copy|move|save|restore)[A-Z]\w+$/;

const POSTED_READ =
  /[/:]_?(?:search|query|find|lookup|validate|preview|ping|echo|health|exists|available)\/?$/i;
const POSTED_CHECK = /[/.](?:check|validate)[-_]?(?:slug|name|username|email|availability)\/?$/i;

/** Some requests are posted only because they have a body. @param kind such as `POST /notes/search` */
export const isPostedRead = (kind: string, body?: string): boolean =>
  kind.startsWith("POST ") &&
  (POSTED_READ.test(kind) ||
    POSTED_CHECK.test(kind) ||
    // With a body or an id, it may set the status.
    (/^POST [A-Za-z/_-]+\/status\/?$/.test(kind) && (body === "" || body === "{}")));

/** @param body of an HTTP request. @returns undefined if it has no GraphQL document */
export function graphqlAccess(body: string | undefined): "read" | "write" | undefined {
  if (body?.includes('"query"') !== true) return undefined;
  const parsed = tryJson(body);
  if (parsed === undefined) return undefined;
  const requests = [parsed].flat().map(fieldsOf);
  const accesses = requests.map(({ query, operationName }) => {
    const document = typeof query === "string" ? query.replaceAll(/"(?:[^"\\]|\\.)*"|#.*/g, "") : "";
    if (!/^\s*(?:\{|(?:query|mutation|subscription|fragment)\b[^{]*\{)/.test(document)) return undefined;
    const mutations = [...document.matchAll(/(?:^|\})\s*mutation\b\s*(\w*)/g)];
    return mutations.some(([, name]) => !operationName || name === operationName) ? "write" : "read";
  });
  return accesses.includes("write") ? "write" : accesses[0];
}

const BY_CODE: Rules = [
  [/unauthenticated|unauthori[sz]ed|not.?authenticated|invalid.?(?:jwt|token|credentials)/i, 401],
  [/forbidden|denied|permission|not.?authori[sz]ed/i, 403],
  [/^E(?:CONN|PIPE|NOTFOUND|HOST|NET)|internal|unexpected|server.?error|unavailable|timed?.?out/i, 500],
  [/not.?found/i, 404],
  [/conflict|already|duplicate/i, 409],
  [/too.?many|rate.?limit|throttled/i, 429],
  [/database|downstream/i, 500],
];

/** For errors without a code of their own: Apollo calls all that a resolver throws `INTERNAL_SERVER_ERROR`. */
const BY_MESSAGE: Rules = [
  // What servers put in the place of an error that they hide.
  [/unexpected error|internal (?:server )?error|something went wrong/i, 500],
  // A query whose result is not nullable has found nothing.
  [/^Cannot return null for non-nullable field Query\./, 404],
  // Errors of the network, of a database, and of JavaScript.
  [/\bE(?:CONN\w+|PIPE|NOTFOUND|TIMEDOUT|AI_AGAIN|IO|NOSPC)\b|socket|fetch failed|timed? ?out/i, 500],
  [/connect(?:ion)?\b|database|deadlock|serializ|violates|constraint|SQLITE_|E11000|prisma|relation "/i, 500],
  [/cannot (?:read|set|destructure|return null)|is not (?:a function|defined|iterable)/i, 500],
  [/unauthenticated|unauthori[sz]ed|not (?:authenticated|(?:logged|signed) in)|authentication/i, 401],
  [/must (?:be )?(?:log|sign)|(?:log|sign) ?in (?:first|required)|\bjwt\b|invalid (?:session )?token/i, 401],
  [/(?:missing|no) (?:\w+ )?token|token (?:is )?(?:missing|invalid|expired)/i, 401],
  [/forbidden|denied|permission|not (?:authori[sz]ed|allowed|permitted)/i, 403],
  [
    /not found|no such|does(?: not|n't) exist|could(?: not|n't) (?:be )?f(?:i|ou)nd|^no \w+ (?:found|with)/i,
    404,
  ],
  [/already|taken|in use|conflict/i, 409],
  [/invalid|incorrect|wrong|required|must|should|can(?:not|'t)|insufficient|not enough|exceed|too \w+/i, 400],
  [/out of stock|sold out|\bfull\b|expired|limit|not available|no \w+ left|validation/i, 400],
];

function errorStatus(error: unknown, usual: number, depth: number): number {
  const { message, extensions, path } = fieldsOf(error);
  // The field has done its work, and only a part of its result has failed.
  if (Array.isArray(path) && path.length > depth) return 500;
  const own = fieldsOf(extensions);
  const stated = [own, own["http"], own["originalError"], own["response"], own["exception"], error]
    .map(fieldsOf)
    .flatMap(({ status, statusCode, code }) => [status, statusCode, code])
    .find(isErrorStatus);
  if (stated !== undefined && stated !== 500) return stated;
  const code = own["code"] ?? fieldsOf(error)["code"];
  const byCode = typeof code === "string" ? (statusBy(BY_CODE, code) ?? 400) : undefined;
  if (byCode !== undefined && code !== "INTERNAL_SERVER_ERROR") return byCode;
  return statusBy(BY_MESSAGE, String(message)) ?? byCode ?? stated ?? usual;
}

const hasValue = (value: unknown): boolean =>
  typeof value === "object" && value !== null
    ? Object.entries(value).some(([name, each]) => name !== "__typename" && hasValue(each))
    : value !== null && value !== undefined;

/** Many schemas return a refusal as the result: a member of a union, or a payload with `userErrors`. */
function refusalStatus(result: unknown): number | undefined {
  if (Array.isArray(result)) {
    const statuses = result.map(refusalStatus);
    return statuses.includes(undefined) ? undefined : statuses[0];
  }
  const { __typename: type, errorCode, message, result: outcome } = fieldsOf(result);
  const isError =
    (typeof type === "string" && /(?:Error|Problem|Failure)$/.test(type)) ||
    (typeof outcome === "string" && /^(?:NOT_[A-Z]+ED|FAIL(?:ED|URE)|ERROR)$/.test(outcome)) ||
    (typeof errorCode === "string" && typeof message === "string");
  if (!isErrorBody(result) && (!isError || "id" in fieldsOf(result))) return undefined;
  return statusBy(BY_CODE, String(errorCode ?? type)) ?? 400;
}

/**
 * A refusal is a 4xx, and an internal error a 5xx. Errors beside a result leave the status as it is.
 *
 * @param body parsed
 * @param depth of the field that does the work: 2 for `mutation { notes { add } }`
 */
export function graphqlStatus(status: number, body: unknown, depth = 1): number {
  if (Array.isArray(body)) return Math.max(status, ...body.map((each) => graphqlStatus(status, each)));
  if (status >= 300 && status !== 500) return status;
  const { data, errors } = fieldsOf(body);
  if (Array.isArray(errors) && errors.length > 0 && !hasValue(data))
    return Math.max(...errors.map((error) => errorStatus(error, Math.max(400, status), depth)));
  const refusals = Object.values(fieldsOf(data)).map(refusalStatus);
  return refusals.includes(undefined) ? status : Math.max(status, ...(refusals as number[]));
}

/** The worst status of the calls in an answer of tRPC, with or without superjson. Its queries are `GET`s. @param body parsed */
export function trpcStatus(status: number, body: unknown): number {
  const statuses = [body].flat().map((each) => {
    const { error } = fieldsOf(each);
    if (error === undefined) return status === 207 ? 200 : status;
    const { httpStatus } = fieldsOf(fieldsOf(fieldsOf(error)["json"] ?? error)["data"]);
    return isErrorStatus(httpStatus) ? httpStatus : Math.max(400, status);
  });
  return statuses.length === 0 ? status : Math.max(...statuses);
}
