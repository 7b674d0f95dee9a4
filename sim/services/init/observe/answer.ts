/** Extracts hints about a request's fields from the response that the program gave during exploration. */
import type { Served } from "../../workloads/openapi/served-description.ts";
import type { Observed } from "./body-reads.ts";

export interface ObservedResponse extends Observed, Served {
  /** Whether the response is a stream of server-sent events. */
  readonly isStream?: boolean;
}

export const isAccepted = ({ status }: ObservedResponse): boolean => status >= 200 && status < 300;
export const isAboutBody = ({ status }: ObservedResponse): boolean =>
  [0, 400, 406, 409, 412, 422, 500].includes(status);

/**
 * Whether a validator may have rejected the request. 401 counts too, because some services use it for every
 * rejection.
 */
export const mayBeInvalid = (response: ObservedResponse): boolean =>
  response.hasUnknownInput === true && (isAboutBody(response) || response.status === 401);

/**
 * Patterns that extract a field name from the errors of hand-written checks, express-validator, Sequelize and
 * databases.
 */
const COMPLAINTS = [
  /["'`]([a-z][\w.]*)["'`]? (?:is (?:a )?required|is missing|must |should |cannot be|can't be|doesn't have a default)/g,
  /"([A-Z][a-z]+(?: [A-Za-z]+)?) is required/g,
  /(?:required property|null value in column) ["'](\w+)/g,
  /"(?:param|path|field|property)":\[?"([a-z][\w.]*)"/g,
  /\b[A-Z]\w*\.(\w+) cannot be null/g,
  /"([a-z]\w*) is required|\bmissing (?:field:? )?"?(?!or\b|required|field|param)([a-z]\w*)/g,
];
const CHOICES = /one of:? \[?((?:["']?[\w-]+["']?(?:, ?| ?\| ?))+["']?[\w-]+)/g;

export const lastName = (path: string): string => path.replace(/.*\./, "");
/**
 * Returns the response text with quotes unescaped and stack traces removed, so function names are not
 * mistaken for fields.
 */
export const unescapedText = ({ text }: ObservedResponse): string =>
  text.replaceAll(/\\+"|&quot;|&#39;/g, '"').replaceAll(/(?:\\n|\n|<br>)(?: |&nbsp;)+at [^"\n]*/g, "");
export const mentions = (response: ObservedResponse, path: string): boolean =>
  new RegExp(
    `\\b${lastName(path)
      .split(/[\W_]|(?=[A-Z])/)
      .join("[ _]?")}\\b`,
    "i",
  ).test(unescapedText(response));
const camelCase = (words: string): string =>
  words
    .replace(/^./, (first) => first.toLowerCase())
    .replaceAll(/ (.)/g, (_, first: string) => first.toUpperCase());

/** Returns the names of the fields that an error response reports as missing or invalid. */
export const complaintsIn = (response: ObservedResponse): string[] =>
  (isAboutBody(response) ? COMPLAINTS : [])
    .flatMap((pattern) => [...unescapedText(response).matchAll(pattern)])
    .map(([, one, path = one ?? ""]) => camelCase(path.replace(/^body\./, "")))
    .filter((path) => !/^(?:body|value|params|query)\b/.test(path));

/** Returns each list of allowed values in an error response, as a shape such as `a|b|c`. */
export const choicesIn = (response: ObservedResponse): (string | undefined)[] =>
  [...unescapedText(response).matchAll(CHOICES)].map(([, list = ""]) =>
    list
      .replace(/",".*/, "")
      .match(/[\w-]+/g)
      ?.join("|"),
  );
