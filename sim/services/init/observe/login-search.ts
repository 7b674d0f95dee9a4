/**
 * Holds the state of the search for a working login, and scores each attempt by the protected routes that it
 * unlocks.
 */
import type { OpenapiSettings } from "../../workloads/declarations.ts";
import { loginFetch } from "../../workloads/openapi/login-fetch.ts";
import type { Route } from "../../workloads/openapi/routes.ts";
import type { PasswordLoginSettings } from "../../workloads/password-login.ts";
import { LOGIN_PAGE } from "../../workloads/request-names.ts";
import { changesAccount, isAboutAccounts, type KnownAccount, type SignIn } from "./account-routes.ts";
import type { ObservedResponse } from "./answer.ts";
import { type Caller, sample, TIMEOUT_MS } from "./caller.ts";

export type Headers = Readonly<Record<string, string>>;

/**
 * The login that was found. If `settings` and `headers` are both unset, the user's existing login applies or
 * none was found.
 */
export interface Login {
  readonly settings?: PasswordLoginSettings;
  /** Set if fixed headers, such as an API key, are enough to authenticate. */
  readonly headers?: Headers;
  /** Whether the password or the headers must be kept out of the machine file. */
  readonly isPrivate?: boolean | undefined;
  /**
   * The source code of the machine file's existing login, so that it survives when the file's operations are
   * replaced.
   */
  readonly code?: string | undefined;
  /** Why the login does not work yet. */
  readonly problem?: string;
  /**
   * Whether the service rejected the sign-in, or every protected route rejected the resulting credentials.
   */
  readonly isRefused?: boolean;
  /** Whether a newly registered account may work once its confirmation email is read. */
  readonly needsMail?: boolean;
}

export interface LoginLeads {
  /** The login that the machine file already defines. */
  readonly own: OpenapiSettings["login"];
  /** The account that the user supplied. If it is set, no other account is tried. */
  readonly account: KnownAccount | undefined;
  readonly headers: Headers | undefined;
  readonly signIn: SignIn | undefined;
  /** Headers from a request that worked outside the simulator. Their credentials may have expired. */
  readonly likelyHeaders: Headers | undefined;
  /** The accounts found in environment variables and seed data. */
  readonly accounts: readonly KnownAccount[];
  readonly variables: Headers;
  /** The string literals in the program's source code. */
  readonly texts: readonly string[];
  /** The host and port at which the simulated mail server's messages can be read. */
  readonly mailbox: string | undefined;
}

const ASKS_FOR_LOGIN = /\btoken\b|unauthori[sz]ed|authenticat|\blog(?:ged)? ?in\b/i;
const UNCONFIRMED = /verif|confirm|activat/i;
/**
 * Try only a few accounts, because password hashing is slow and many programs block an address after failed
 * logins.
 */
export const ACCOUNTS_MAX = 6;
const GUARDS_MAX = 16;
const PROBES_MAX = 100;

const isGuarded = ({ status, text, location = "" }: ObservedResponse): boolean =>
  [401, 403, 419].includes(status) ||
  LOGIN_PAGE.test(location) ||
  ([400, 500].includes(status) && ASKS_FOR_LOGIN.test(text.slice(0, 200)));

interface Guard {
  readonly route: Route;
  /** The HTTP status that the route returns without a login. */
  readonly status: number;
}

export interface Tried {
  readonly login: Login;
  readonly credentials: Headers;
  /**
   * 2 points for each protected route that the login unlocks, and 1 for each whose status merely changes, as
   * from 401 to 403.
   */
  readonly score: number;
  readonly isUnconfirmed: boolean;
}

export interface LoginSearch {
  readonly caller: Caller;
  readonly routes: readonly Route[];
  leads: LoginLeads;
  readonly guards: readonly Guard[];
  /** The login attempts that produced credentials, with their scores. */
  readonly tried: Tried[];
  /** The first sign-in attempt that the service rejected. */
  refused?: Login;
  needsMail?: boolean;
}

/** Returns the login attempt with the highest score. Ties go to the earliest. */
export const bestOf = ({ tried, guards }: LoginSearch): Tried | undefined =>
  tried.filter(({ score }) => score > 0 || guards.length === 0).toSorted((a, b) => b.score - a.score)[0];
export const isDone = (search: LoginSearch): boolean =>
  (bestOf(search)?.score ?? -1) >= 2 * search.guards.length;

export async function findGuards(caller: Caller, routes: readonly Route[]): Promise<Guard[]> {
  const harmless = routes.filter((route) => {
    const isPost =
      route.method === "POST" && !isAboutAccounts(route) && !/refresh|hook|callback/i.test(route.path);
    return (route.method === "GET" || isPost) && !changesAccount(route) && !UNCONFIRMED.test(route.path);
  });
  const guards: Guard[] = [];
  for (const route of sample(harmless, PROBES_MAX)) {
    const response = await caller.call(route);
    if (isGuarded(response)) guards.push({ route, status: response.status });
  }
  return sample(guards, GUARDS_MAX);
}

export async function rate(
  { caller, guards, tried }: LoginSearch,
  login: Login,
  credentials: Headers,
): Promise<Tried> {
  const before = caller.credentials;
  caller.credentials = credentials;
  let [score, isUnconfirmed] = [0, false];
  for (const { route, status } of guards) {
    const response = await caller.call(route);
    // A 500 does not count as unlocked, because the authentication check itself may have failed on the
    // header.
    if (!isGuarded(response) && response.status !== 0 && response.status !== 500) score += 2;
    else if (response.status !== status && response.status !== 401) score += 1;
    isUnconfirmed ||=
      response.status >= 400 && response.status < 500 && UNCONFIRMED.test(response.text.slice(0, 200));
  }
  caller.credentials = before;
  const result = { login, credentials, score, isUnconfirmed };
  tried.push(result);
  return result;
}

export const callOf = ({ caller: { url, client, fetch }, routes }: LoginSearch) => ({
  url,
  fetch: loginFetch(fetch, url, routes),
  signal: client.timeout(3 * TIMEOUT_MS),
});

/**
 * Returns a header template, such as `x-admin-token: *`, for each string that looks like an authentication
 * header's name.
 */
export const headersIn = (texts: readonly string[]): string[] =>
  texts
    .filter((text) => /^x(?:-[a-z]+)*-(?:key|token|secret|auth)$/i.test(text) && !/[cx]srf/i.test(text))
    .map((name) => `${name.toLowerCase()}: *`);
