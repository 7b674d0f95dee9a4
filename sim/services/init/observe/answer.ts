/** The answer to a request of an exploration, and what it says about the fields of that request. */
import type { Observed } from "./body-reads.ts";

export interface ObservedResponse extends Observed {
  /** 0 without one. */
  readonly status: number;
  readonly text: string;
  readonly location?: string | undefined;
  /** Of server-sent events. */
  readonly isStream?: boolean;
}

export const isAccepted = ({ status }: ObservedResponse): boolean => status >= 200 && status < 300;
export const isAboutBody = ({ status }: ObservedResponse): boolean =>
  [0, 400, 406, 409, 412, 422, 500].includes(status);

/** Some services answer 401 for all that they refuse, also after their validator has run. */
export const mayBeInvalid = (answer: ObservedResponse): boolean =>
  answer.hasUnknownInput === true && (isAboutBody(answer) || answer.status === 401);

/** How checks that are written by hand, express-validator, Sequelize and the databases name a field. */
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
/** Without escapes, and without a stack trace, whose names are no fields. */
export const plain = ({ text }: ObservedResponse): string =>
  text.replaceAll(/\\+"|&quot;|&#39;/g, '"').replaceAll(/(?:\\n|\n|<br>)(?: |&nbsp;)+at [^"\n]*/g, "");
export const mentions = (answer: ObservedResponse, path: string): boolean =>
  new RegExp(
    `\\b${lastName(path)
      .split(/[\W_]|(?=[A-Z])/)
      .join("[ _]?")}\\b`,
    "i",
  ).test(plain(answer));
const camelCase = (words: string): string =>
  words
    .replace(/^./, (first) => first.toLowerCase())
    .replaceAll(/ (.)/g, (_, first: string) => first.toUpperCase());

/** The fields that an answer names. */
export const complaintsIn = (answer: ObservedResponse): string[] =>
  (isAboutBody(answer) ? COMPLAINTS : [])
    .flatMap((pattern) => [...plain(answer).matchAll(pattern)])
    .map(([, one, path = one ?? ""]) => camelCase(path.replace(/^body\./, "")))
    .filter((path) => !/^(?:body|value|params|query)\b/.test(path));

/** Each list of allowed values that it names, as a shape. */
export const choicesIn = (answer: ObservedResponse): (string | undefined)[] =>
  [...plain(answer).matchAll(CHOICES)].map(([, list = ""]) =>
    list
      .replace(/",".*/, "")
      .match(/[\w-]+/g)
      ?.join("|"),
  );
