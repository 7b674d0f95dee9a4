/**
 * Maps GraphQL and tRPC calls to plain HTTP semantics. GraphQL uses POST for both reads and writes and
 * returns 200 for most errors, and a tRPC batch returns 207.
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

/** Matches `GET` requests that write, such as `GET /api/createPad`. Some APIs use `GET` for everything. */
export const WRITING_GET =
  /^GET \S*\/(?:create|add|append|set|update|delete|remove|copy|move|save|restore)[A-Z]\w+$/;

const POSTED_READ =
  /[/:]_?(?:search|query|find|lookup|validate|preview|ping|echo|health|exists|available)\/?$/i;
const POSTED_CHECK = /[/.](?:check|validate)[-_]?(?:slug|name|username|email|availability)\/?$/i;

/** Whether a POST request only reads, such as `POST /notes/search`. `kind` is the method and path. */
export const isPostedRead = (kind: string, body?: string): boolean =>
  kind.startsWith("POST ") &&
  (POSTED_READ.test(kind) ||
    POSTED_CHECK.test(kind) ||
    // `POST …/status` is a read only without a body or an id. Otherwise it may set the status.
    (/^POST [A-Za-z/_-]+\/status\/?$/.test(kind) && (body === "" || body === "{}")));

/** Classifies the GraphQL document in an HTTP request body. Returns undefined if the body has none. */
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

/**
 * Infers a status from the error message. Apollo gives every error that a resolver throws the code
 * `INTERNAL_SERVER_ERROR`.
 */
const BY_MESSAGE: Rules = [
  // The generic messages with which servers mask internal errors.
  [/unexpected error|internal (?:server )?error|something went wrong/i, 500],
  // A query with a non-nullable result found nothing.
  [/^Cannot return null for non-nullable field Query\./, 404],
  // Network errors, database errors and JavaScript runtime errors.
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
  // An error in a nested field means that the operation ran and only part of its result failed, so treat it
  // as a server error.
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

/** A GraphQL field whose resolver failed with an internal error. */
export interface FailedField {
  /** Empty if the error has no path. */
  readonly name: string;
  readonly message: string;
}

/** The internal errors in a parsed GraphQL response. Rejections, such as a denied field, are left out. */
export function failedFieldsIn(body: unknown): FailedField[] {
  const errors = [body].flat().flatMap((each) => fieldsOf(each)["errors"] ?? []);
  return errors
    .filter((error) => errorStatus(error, 400, Infinity) >= 500)
    .map(fieldsOf)
    .map(({ path, message }) => ({
      name: [path].flat().findLast((step) => typeof step === "string") ?? "",
      message: String(message),
    }));
}

const hasValue = (value: unknown): boolean =>
  typeof value === "object" && value !== null
    ? Object.entries(value).some(([name, each]) => name !== "__typename" && hasValue(each))
    : value !== null && value !== undefined;

/**
 * The 4xx status of a rejection that is returned as data, such as an error type in a union or a payload with
 * `userErrors`.
 */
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
 * Maps a GraphQL response to 4xx for a rejection and 5xx for an internal error. Errors alongside a result do
 * not change the status, because the operation took effect. `failedFieldsIn` lists those.
 *
 * @param body the parsed JSON
 * @param depth the nesting depth of the field that does the work: 2 for `mutation { notes { add } }`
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

/** The highest status among the calls in a parsed tRPC response, with or without superjson. */
export function trpcStatus(status: number, body: unknown): number {
  const statuses = [body].flat().map((each) => {
    const { error } = fieldsOf(each);
    if (error === undefined) return status === 207 ? 200 : status;
    const { httpStatus } = fieldsOf(fieldsOf(fieldsOf(error)["json"] ?? error)["data"]);
    return isErrorStatus(httpStatus) ? httpStatus : Math.max(400, status);
  });
  return statuses.length === 0 ? status : Math.max(...statuses);
}
