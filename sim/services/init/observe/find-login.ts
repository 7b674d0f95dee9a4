/** Tries to sign up and to sign in with a password, on the routes whose paths say so. */
import { isObject, leavesOf, mapFields } from "../../workloads/openapi/json.ts";
import type { Route } from "../../workloads/openapi/routes.ts";
import { passwordLogin, type PasswordLoginSettings } from "../../workloads/password-login.ts";
import type { Shape } from "../../workloads/route-table.ts";
import { type Caller, TIMEOUT_MS } from "./caller.ts";
import { isAccepted, learnBody, PASSWORD, shapeOf } from "./learn-body.ts";

export interface Login {
  readonly settings: PasswordLoginSettings;
  /** Why it does not work yet. */
  readonly problem?: string;
}

/** The likeliest first. */
const SIGN_IN = [
  /\/(?:log|sign)[-_]?in\/?$/i,
  /\/(?:sessions?|tokens?|auth|authenticate|authentication)\/?$/i,
];
const SIGN_UP = [/\/(?:register|registration|sign[-_]?up)\/?$/i, /\/(?:users?|accounts?)\/?$/i];
const HEADERS = [
  undefined,
  "authorization: Token *",
  "authorization: JWT *",
  "authorization: *",
  "x-access-token: *",
  "x-auth-token: *",
];

export const fullPath = ({ basePath, path }: Route): string => basePath.replace(/\/$/, "") + path;

/** Whether it may end the session of the one user, or lock that user out. */
export function changesAccount({ method, path }: Route): boolean {
  if (/(?:log|sign)[-_]?out|revoke/i.test(path)) return true;
  if (method === "GET") return false;
  return (
    /password/i.test(path) ||
    (method !== "POST" && /\/(?:me|users?|profile|account|sessions?)\/?$/i.test(path))
  );
}

async function passwordRoute(
  caller: Caller,
  routes: readonly Route[],
  patterns: readonly RegExp[],
  mustAccept: boolean,
): Promise<{ path: string; shape: Shape } | undefined> {
  const posts = routes.filter(({ method, slots }) => method === "POST" && slots.length === 0);
  for (const route of patterns.flatMap((pattern) => posts.filter(({ path }) => pattern.test(path)))) {
    const { shape, answer } = await learnBody(shapeOf(route.body?.media["schema"]), async (body) => {
      const given = await caller.call(route, body);
      // "Wrong email or password" is no complaint about their types.
      const isComplete = /pass/i.test(JSON.stringify(body)) && leavesOf(body).length > 1;
      return !mustAccept && (isComplete || isAccepted(given)) ? { ...given, status: 401 } : given;
    });
    if (/pass/i.test(JSON.stringify(shape)) && (isAccepted(answer) || !mustAccept))
      return { path: fullPath(route), shape };
    // A handler may read the password only once it has found the user.
    if (!mustAccept && isObject(shape) && ("email" in shape || "username" in shape))
      return { path: fullPath(route), shape: { ...shape, password: PASSWORD } };
  }
  return undefined;
}

/** On success, the caller keeps the credentials. */
export async function findLogin(caller: Caller, routes: readonly Route[]): Promise<Login | undefined> {
  const signIn = await passwordRoute(caller, routes, SIGN_IN, false);
  if (signIn === undefined) return undefined;
  const signUp = await passwordRoute(caller, routes, SIGN_UP, true);
  const account = withValues(caller.draw((signUp ?? signIn).shape), (name) =>
    /^e?mail$/i.test(name) ? "simulated@example.com" : /name$/i.test(name) ? "simulated" : undefined,
  );
  const values = new Map(leavesOf(account));
  const body = withValues(
    caller.draw(signIn.shape),
    (name) =>
      values.get(name) ??
      (/user|login|ident|mail/i.test(name) ? (values.get("email") ?? values.get("username")) : undefined),
    false,
  );
  const settings: PasswordLoginSettings = {
    ...(signUp && { signUp: [signUp.path, account] }),
    signIn: [signIn.path, body],
  };

  const guarded: { route: Route; status: number }[] = [];
  for (const route of routes.filter((each) => each.method === "GET" && !changesAccount(each))) {
    const { status } = await caller.call(route);
    if (status === 401 || status === 403) guarded.push({ route, status });
  }
  const { url, client } = caller;
  async function logIn(how: PasswordLoginSettings): Promise<void> {
    caller.credentials = await passwordLogin(how)({
      url,
      fetch: client.fetch,
      signal: client.timeout(3 * TIMEOUT_MS),
    });
  }
  // A 500 may be about the header, or come from behind the guard.
  let likely: PasswordLoginSettings | undefined;
  try {
    for (const header of guarded.length === 0 ? [] : HEADERS) {
      const tried = { ...settings, ...(header !== undefined && { header }) };
      await logIn(tried);
      for (const { route, status } of guarded) {
        const answer = await caller.call(route);
        if (![status, 0, 400, 401, 500].includes(answer.status)) return { settings: tried };
        if (answer.status !== status) likely ??= tried;
      }
    }
    await logIn(likely ?? settings);
    return { settings: likely ?? settings };
  } catch (error) {
    return { settings, problem: (error as Error).message };
  }
}

function withValues(body: unknown, valueOf: (name: string) => unknown, keepsOthers = true): object {
  const fields = mapFields(body, (field, name) =>
    isObject(field)
      ? withValues(field, valueOf, keepsOthers)
      : (valueOf(name) ?? (keepsOthers || /pass|type/i.test(name) ? field : undefined)),
  );
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}
