/** The state of the search for a login, and how an attempt is rated: by the guarded routes that it opens. */
import type { OpenapiSettings } from "../../workloads/declarations.ts";
import { loginFetch } from "../../workloads/openapi/login-fetch.ts";
import type { Route } from "../../workloads/openapi/routes.ts";
import type { PasswordLoginSettings } from "../../workloads/password-login.ts";
import { LOGIN_PAGE } from "../../workloads/request-names.ts";
import { changesAccount, isAboutAccounts, type KnownAccount, type SignIn } from "./account-routes.ts";
import type { ObservedResponse } from "./answer.ts";
import { type Caller, sample, TIMEOUT_MS } from "./caller.ts";

export type Headers = Readonly<Record<string, string>>;

/** With neither `settings` nor `headers`, it is that of the machine file, or none was found. */
export interface Login {
  readonly settings?: PasswordLoginSettings;
  /** All that is needed, such as an API key. */
  readonly headers?: Headers;
  /** Whether the password or the headers must not reach the machine file. */
  readonly isPrivate?: boolean | undefined;
  /** The machine file's own, as it is written there, for operations that take the place of its present ones. */
  readonly code?: string | undefined;
  /** Why it does not work yet. */
  readonly problem?: string;
  /** Whether the service has refused it, or all guarded routes have refused what it returns. */
  readonly isRefused?: boolean;
  /** Whether an account that was signed up may work once its mail is read. */
  readonly needsMail?: boolean;
}

export interface LoginLeads {
  /** That of the machine file. */
  readonly own: OpenapiSettings["login"];
  /** What the user has answered. It is tried alone. */
  readonly account: KnownAccount | undefined;
  readonly headers: Headers | undefined;
  readonly signIn: SignIn | undefined;
  /** Those of a request that has worked elsewhere, which may have expired. */
  readonly likelyHeaders: Headers | undefined;
  /** Those of variables and of seeds. */
  readonly accounts: readonly KnownAccount[];
  readonly variables: Headers;
  /** The string literals of the program. */
  readonly texts: readonly string[];
  /** The host and port at which mails can be read. */
  readonly mailbox: string | undefined;
}

const ASKS_FOR_LOGIN = /\btoken\b|unauthori[sz]ed|authenticat|\blog(?:ged)? ?in\b/i;
const UNCONFIRMED = /verif|confirm|activat/i;
/** Hashing a password takes real time, and many programs lock an address out. */
export const ACCOUNTS_MAX = 6;
const GUARDS_MAX = 16;
const PROBES_MAX = 100;

const isGuarded = ({ status, text, location = "" }: ObservedResponse): boolean =>
  [401, 403, 419].includes(status) ||
  LOGIN_PAGE.test(location) ||
  ([400, 500].includes(status) && ASKS_FOR_LOGIN.test(text.slice(0, 200)));

interface Guard {
  readonly route: Route;
  /** Without a login. */
  readonly status: number;
}

export interface Tried {
  readonly login: Login;
  readonly credentials: Headers;
  /** 2 for each guarded route that it opens, and 1 for each that answers otherwise, as with 403 in place of 401. */
  readonly score: number;
  readonly isUnconfirmed: boolean;
}

/** What the steps of the search share. */
export interface Search {
  readonly caller: Caller;
  readonly routes: readonly Route[];
  leads: LoginLeads;
  readonly guards: readonly Guard[];
  /** What the service has let in. */
  readonly tried: Tried[];
  /** The first attempt that it has refused. */
  refused?: Login;
  needsMail?: boolean;
}

/** Of equals, the first. */
export const bestOf = ({ tried, guards }: Search): Tried | undefined =>
  tried.filter(({ score }) => score > 0 || guards.length === 0).toSorted((a, b) => b.score - a.score)[0];
export const isDone = (search: Search): boolean => (bestOf(search)?.score ?? -1) >= 2 * search.guards.length;

export async function findGuards(caller: Caller, routes: readonly Route[]): Promise<Guard[]> {
  const harmless = routes.filter((route) => {
    const isPost =
      route.method === "POST" && !isAboutAccounts(route) && !/refresh|hook|callback/i.test(route.path);
    return (route.method === "GET" || isPost) && !changesAccount(route) && !UNCONFIRMED.test(route.path);
  });
  const guards: Guard[] = [];
  for (const route of sample(harmless, PROBES_MAX)) {
    const answer = await caller.call(route);
    if (isGuarded(answer)) guards.push({ route, status: answer.status });
  }
  return sample(guards, GUARDS_MAX);
}

export async function rate(
  { caller, guards, tried }: Search,
  login: Login,
  credentials: Headers,
): Promise<Tried> {
  const before = caller.credentials;
  caller.credentials = credentials;
  let [score, isUnconfirmed] = [0, false];
  for (const { route, status } of guards) {
    const answer = await caller.call(route);
    // A 500 may be about the header, or come from behind the guard.
    if (!isGuarded(answer) && answer.status !== 0 && answer.status !== 500) score += 2;
    else if (answer.status !== status && answer.status !== 401) score += 1;
    isUnconfirmed ||=
      answer.status >= 400 && answer.status < 500 && UNCONFIRMED.test(answer.text.slice(0, 200));
  }
  caller.credentials = before;
  const result = { login, credentials, score, isUnconfirmed };
  tried.push(result);
  return result;
}

export const callOf = ({ caller: { url, client, fetch }, routes }: Search) => ({
  url,
  fetch: loginFetch(fetch, url, routes),
  signal: client.timeout(3 * TIMEOUT_MS),
});

/** Such as `x-admin-token: *`. */
export const headersIn = (texts: readonly string[]): string[] =>
  texts
    .filter((text) => /^x(?:-[a-z]+)*-(?:key|token|secret|auth)$/i.test(text) && !/[cx]srf/i.test(text))
    .map((name) => `${name.toLowerCase()}: *`);
