/**
 * What the name of a request says. It serves where nothing is observed yet: to choose what to try first, and to count a route that has
 * never worked.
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

/** `userlogin` and `logIn` say to sign in. `catalog/index` does not: two words count together only if both are whole. */
export function says(what: keyof typeof WORDS, name: string): boolean {
  return wordsOf(name).some((word, at, words) => {
    const pair = `${word}-${words[at + 1]}`;
    return WORDS[what].test(word) || WORDS[what].exec(pair)?.[0] === pair;
  });
}

/** These two are for a request that is known to carry a password, or the name of an account. */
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

/** What is done once, before or while the first user signs in. */
export const SETUP =
  /(?<!as|re)set[-_]?up|install|wizard|onboard|bootstrap|initiali[sz]|first.?run|accept.?(?:terms|tos|eula|licen)|\/(?:terms|eula)\b/i;

/** In each list, the likeliest is first. */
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
/** These create the first administrator, and only while there is no user. */
export const SET_UP_PATHS = [
  endingIn("(?:create|register|first|init|setup)[-_]?(?:first[-_]?)?(?:admin|owner|user)", `admin[-_]${UP}`),
  endingIn(
    "(?:setup|install|init|initiali[sz]e|bootstrap|onboarding)(?:[/_-](?:admin|owner|user|action|submit))?",
  ),
];

/** Only those that leave no doubt, since they are not counted: `POST /sessions` may book a session. */
const ABOUT_SESSION = endingIn(
  `(?:${IN}|${OUT}|sign[-_]?up)(?:[-_]?(?:action|submit))?`,
  "register|authenticate|auth|token|refresh(?:[-_]?token)?",
);

/** Also signing up and out. @param kind such as `POST /notes` */
export const isSignInKind = (kind: string): boolean => kind.startsWith("POST ") && ABOUT_SESSION.test(kind);

export const isSignUpKind = (kind: string): boolean =>
  kind.startsWith("POST ") && SIGN_UP_PATHS.some((path) => path.test(kind));

export const isWriteKind = (kind: string): boolean =>
  /^(?:GET|HEAD) /.test(kind)
    ? WRITING_GET.test(kind)
    : !isListener(kind) && !isSignInKind(kind) && !isPostedRead(kind);

/** The name of an operation, with a number if it is taken. `taken` gets it. */
export function numbered(base: string, taken: Set<string>, reserved?: RegExp): string {
  let name = base;
  for (let count = 2; taken.has(name) || reserved?.test(name); count++) name = `${base}-${count}`;
  taken.add(name);
  return name;
}
