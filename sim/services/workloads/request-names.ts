/**
 * Guesses a request's purpose from its name. The guesses are used only where nothing has been observed yet:
 * to choose what to try first, and to classify a route that has never worked.
 */
import { isPostedRead, WRITING_GET } from "../calls/procedure-calls.ts";
import { wordsOf } from "./openapi/json.ts";
import { isListener } from "./sockets/methods.ts";

const IN = "(?:log|sign)[-_]?in";
const OUT = "(?:log|sign)[-_]?out";
const UP = "(?:sign[-_]?up|register|registration)";
const WORDS = {
  "sign-in": new RegExp(`${IN}|authenticat`),
  "sign-out": new RegExp(OUT),
  "sign-up": new RegExp(UP),
};

/**
 * Whether a name mentions the action. `userlogin` and `logIn` match "sign-in", but `catalog/index` does not.
 */
export function says(what: keyof typeof WORDS, name: string): boolean {
  return wordsOf(name).some((word, at, words) => {
    const pair = `${word}-${words[at + 1]}`;
    return WORDS[what].test(word) || WORDS[what].exec(pair)?.[0] === pair;
  });
}

/**
 * Whether a name suggests a sign-up. Like `suggestsSignIn`, use it only for requests that carry a password or
 * an account name.
 */
export const suggestsSignUp = (name: string): boolean =>
  says("sign-up", name) || /\bjoin\b|\bsetup(?![a-z])|\binstall|create.?(?:admin|account|user)/i.test(name);
export const suggestsSignIn = (name: string): boolean =>
  says("sign-in", name) ||
  /\bsessions?$|\btokens?$|\bauth(?:\/\w+)?$|create_?(?:token|session)$|callback\/credentials|auth.with.password/i.test(
    name,
  );
export const suggestsSignOut = (kind: string): boolean =>
  says("sign-out", kind) || /^DELETE .*\/(?:sessions?|login)$/i.test(kind);

const endingIn = (...ends: string[]): RegExp => new RegExp(`/(?:${ends.join("|")})/?$`, "i");

export const LOGIN_PAGE = new RegExp(`\\b${IN}\\b`, "i");
export const SIGN_UP_PAGE = endingIn("sign[-_]?up|register");

/** Matches one-time setup requests, which are sent before or during the first user's sign-in. */
export const SETUP =
  /(?<!as|re)set[-_]?up|install|wizard|onboard|bootstrap|initiali[sz]|first.?run|accept.?(?:terms|tos|eula|licen)|\/(?:terms|eula)\b/i;

/** This list and the next two are ordered by likelihood, highest first. */
export const SIGN_IN_PATHS = [
  endingIn(IN),
  endingIn(`${IN}/(?:e?mail|password|local|credentials)`, "auth/(?:local|password|e?mail)"),
  endingIn(`(?:do|user|admin|password)[-_]?${IN}`, `${IN}[-_]?(?:action|submit|user|check|post)`),
  endingIn("sessions?|tokens?|auth|authenticate|authentication"),
];
export const SIGN_UP_PATHS = [
  endingIn(`${UP}(?:[/_-](?:e?mail|local|password|action|submit|user))?`),
  endingIn("users?|accounts?"),
];
/** Paths that create the first administrator, which works only while no user exists. */
export const SET_UP_PATHS = [
  endingIn("(?:create|register|first|init|setup)[-_]?(?:first[-_]?)?(?:admin|owner|user)", `admin[-_]${UP}`),
  endingIn(
    "(?:setup|install|init|initiali[sz]e|bootstrap|onboarding)(?:[/_-](?:admin|owner|user|action|submit))?",
  ),
];

/**
 * Session paths, which do not count as writes. Ambiguous names are omitted: `POST /sessions` may book an
 * appointment.
 */
const ABOUT_SESSION = endingIn(
  `(?:${IN}|${OUT}|sign[-_]?up)(?:[-_]?(?:action|submit))?`,
  "register|authenticate|auth|token|refresh(?:[-_]?token)?",
);

/** Whether the request signs in, up or out. `kind` is the method and path, such as `POST /notes`. */
export const isSignInKind = (kind: string): boolean => kind.startsWith("POST ") && ABOUT_SESSION.test(kind);

export const isSignUpKind = (kind: string): boolean =>
  kind.startsWith("POST ") && SIGN_UP_PATHS.some((path) => path.test(kind));

export const isWriteKind = (kind: string): boolean =>
  /^(?:GET|HEAD) /.test(kind)
    ? WRITING_GET.test(kind)
    : !isListener(kind) && !isSignInKind(kind) && !isPostedRead(kind);

/** Makes an operation name unique by appending a number if necessary, and adds it to `taken`. */
export function numbered(base: string, taken: Set<string>, reserved?: RegExp): string {
  let name = base;
  for (let count = 2; taken.has(name) || reserved?.test(name); count++) name = `${base}-${count}`;
  taken.add(name);
  return name;
}
