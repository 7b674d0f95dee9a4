/** Tries several ways to log in, and keeps the one that unlocks the most protected routes. */
import { credentialsOf } from "../../workloads/credentials.ts";
import { fieldsOf } from "../../workloads/openapi/json.ts";
import { fullPath, type Route, SLOT } from "../../workloads/openapi/routes.ts";
import { withToken } from "../../workloads/password-login.ts";
import { KEY_VARIABLE } from "../placeholders.ts";
import type { Caller } from "./caller.ts";
import {
  ACCOUNTS_MAX,
  bestOf,
  callOf,
  findGuards,
  headersIn,
  isDone,
  type Login,
  type LoginLeads,
  rate,
  type LoginSearch,
} from "./login-search.ts";
import { tryPasswords } from "./try-passwords.ts";

const KEY_HEADERS = [
  "x-api-key: *",
  "authorization: Bearer *",
  "authorization: *",
  "api-key: *",
  "apikey: *",
];
/**
 * Searches for a working login, and stores its credentials in `caller.credentials`.
 * @param all every route, including those that the OpenAPI description omits
 */
export async function findLogin(
  caller: Caller,
  routes: readonly Route[],
  all: readonly Route[],
  given: LoginLeads,
): Promise<Login | undefined> {
  const guards = await findGuards(caller, routes);
  const leads = await withHeaders({ caller, routes: all, leads: given, guards, tried: [] });
  const search: LoginSearch = { caller, routes: all, leads, guards, tried: [] };
  const isAnswered = (leads.account ?? leads.headers ?? leads.signIn) !== undefined;
  const own = isAnswered ? undefined : leads.own;
  if (own !== undefined) await tryOwn(search, own);
  else {
    if (leads.headers !== undefined)
      await rate(search, { headers: leads.headers, isPrivate: true }, leads.headers);
    if (!isAnswered) await tryKeys(search);
    if (!isDone(search) || leads.account !== undefined || leads.signIn !== undefined)
      await tryPasswords(search);
    if (guards.length > 0 && bestOf(search) === undefined) await tryBasic(search);
  }
  const best = bestOf(search);
  caller.credentials = best?.credentials ?? {};
  const facts = { needsMail: search.needsMail === true };
  if (best !== undefined) return { ...best.login, ...facts };
  const [useless] = search.tried;
  const problem = `${guards[0]?.route.label} answers HTTP ${guards[0]?.status}`;
  // Keep a successful sign-in even if it unlocked nothing, since some routes, such as webhooks, reject every
  // user.
  if (useless !== undefined && (useless.login.settings !== undefined || own !== undefined)) {
    caller.credentials = useless.credentials;
    return { ...useless.login, ...facts, isRefused: true };
  }
  if (useless !== undefined && isAnswered)
    return { problem: `${problem} even with the given header`, ...facts, isRefused: true };
  if (search.refused !== undefined) return { ...search.refused, ...facts, isRefused: true };
  return guards.length === 0
    ? undefined
    : { problem: `${problem}, and no route for signing in was found`, ...facts };
}

/**
 * Extends the login hints with `likelyHeaders` if those unlock a route, and with the header names that CORS
 * allows.
 */
async function withHeaders(search: LoginSearch): Promise<LoginLeads> {
  const { caller, leads, guards } = search;
  const { likelyHeaders, headers, texts } = leads;
  const [route] = guards.map((each) => each.route);
  const isUseful =
    likelyHeaders !== undefined && (await rate(search, {}, { ...headers, ...likelyHeaders })).score > 0;
  const preflight = {
    method: "OPTIONS",
    headers: { origin: caller.url, "access-control-request-method": "POST" },
  };
  const answer =
    route &&
    (await caller
      .fetch(caller.url + fullPath(route).replaceAll(SLOT, "1"), preflight)
      .catch(() => undefined));
  const allowed = answer?.headers.get("access-control-allow-headers")?.split(/\s*,\s*/) ?? [];
  return {
    ...leads,
    texts: [...texts, ...allowed],
    ...(isUseful && { headers: { ...headers, ...likelyHeaders } }),
  };
}

async function tryOwn(search: LoginSearch, own: NonNullable<LoginLeads["own"]>): Promise<void> {
  try {
    await rate(search, {}, await credentialsOf(own, callOf(search)));
  } catch (error) {
    search.refused = { problem: String(fieldsOf(error)["message"] ?? error) };
  }
}

/**
 * Whether a header's name matches a variable's name. For example, `x-shop-application-id` matches `APP_ID`.
 */
function isNamedAfter(header: string, variable: string): boolean {
  const words = variable.toLowerCase().split("_");
  const ends = header.toLowerCase().split("-").slice(-words.length);
  return words.length > 1 && words.every((word, at) => ends[at]?.startsWith(word));
}

async function tryKeys(search: LoginSearch): Promise<void> {
  const { texts } = search.leads;
  const variables = search.guards.length === 0 ? [] : Object.entries(search.leads.variables);
  // Collect all headers that match a variable, because a program may require several at once.
  const all = texts
    .filter((text) => /^x(?:-[a-z]+)*-(?:key|token|secret|id)$/i.test(text))
    .flatMap((header) =>
      variables
        .filter(([name]) => isNamedAfter(header, name))
        .map(([, value]) => [header.toLowerCase(), value] as const),
    );
  for (const some of all.length > 1 ? [all, ...all.map((one) => [one])] : all.map((one) => [one]))
    await rate(search, { headers: Object.fromEntries(some) }, Object.fromEntries(some));
  // Send the best headers with later login attempts too: they may only identify the client app, so a user
  // still has to sign in.
  search.leads = { ...search.leads, headers: bestOf(search)?.login.headers };
  for (const [variable, list] of variables.filter(([name]) => KEY_VARIABLE.test(name))) {
    const [key] = list.split(",");
    const named = `x-${variable.toLowerCase().replaceAll("_", "-").replace(/^x-/, "")}: *`;
    for (const header of new Set([...headersIn(texts), ...KEY_HEADERS, named])) {
      const headers = withToken({}, key, header);
      if ((await rate(search, { headers }, headers)).score > search.guards.length) break;
    }
  }
}

async function tryBasic(search: LoginSearch): Promise<void> {
  const { account, accounts } = search.leads;
  for (const { name, email, password, isPrivate } of account ? [account] : accounts.slice(0, ACCOUNTS_MAX)) {
    const headersWith = (secret: string) => ({
      authorization: `Basic ${Buffer.from(`${name ?? email}:${secret}`).toString("base64")}`,
    });
    const headers = headersWith(password);
    const { score } = await rate(search, { headers, isPrivate }, headers);
    // Any Authorization header may change the response, so check that a wrong password scores lower.
    const control =
      score === 0 ? 0 : (await rate({ ...search, tried: [] }, {}, headersWith(`${password}x`))).score;
    if (score <= control) search.tried.pop();
  }
}
