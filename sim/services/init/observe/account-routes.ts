/** Finds the routes for signing up, confirming an address and signing in, and the bodies that they take. */
import { fieldsOf, isObject, leavesOf, mapFields } from "../../workloads/openapi/json.ts";
import { fullPath, type Route, routesOf, SLOT } from "../../workloads/openapi/routes.ts";
import { createSchemaCheck } from "../../workloads/openapi/schema-check.ts";
import type { PasswordLoginSettings } from "../../workloads/password-login.ts";
import { says, SET_UP_PATHS, SIGN_IN_PATHS, SIGN_UP_PATHS } from "../../workloads/request-names.ts";
import { descriptionOf, schemaOf, type Shape } from "../../workloads/route-table.ts";
import { type ObservedResponse, isAccepted } from "./answer.ts";
import type { Caller } from "./caller.ts";
import { learnBody, shapeOf } from "./learn-body.ts";
import { PASSWORD } from "./schema-shape.ts";

/** Libraries mount these as middleware, which no framework lists. */
const USUAL_PATHS = [
  "/api/auth/sign-in/email",
  "/api/auth/sign-up/email",
  "/api/auth/login",
  "/api/auth/register",
  "/auth/login",
  "/auth/register",
  "/login",
];
const ROUTES_MAX = 3;
export const IDENTITY =
  /^(?:e?mail(?:_?address)?|user(?:_?(?:name|email|id))?|login(?:_?\w+)?|ident\w+|account|\w+_?or_?\w+)$/i;

/** As `passwordLogin` names it. */
const targetOf = (route: Route): string => (route.procedure === undefined ? fullPath(route) : route.label);
export const routeAt = (request: string): Route => routesOf(descriptionOf({ [request]: null }))[0] as Route;
export const isAboutAccounts = ({ path }: Route): boolean =>
  [...SIGN_IN_PATHS, ...SET_UP_PATHS, ...SIGN_UP_PATHS].some((pattern) => pattern.test(path));
/** A body with only a user and a password signs in, unless the path says otherwise. */
export const signsIn = (path: string, body: object): boolean =>
  SIGN_IN_PATHS.some((pattern) => pattern.test(path)) ||
  (leavesOf(body).length <= 2 &&
    ![...SET_UP_PATHS, ...SIGN_UP_PATHS, /password/i].some((pattern) => pattern.test(path)));
export const hasPassword = (body: unknown): boolean =>
  leavesOf(body).some(([name]) => /pass|pwd/i.test(name));

/** Whether it may end the session of the one user, or lock that user out. */
export function changesAccount({ method, path }: Route): boolean {
  if (says("sign-out", path) || /revoke/i.test(path)) return true;
  if (method === "GET") return false;
  return (
    /password|change[-_]?e?mail|\/(?:me|users?|account)\/delete\/?$/i.test(path) ||
    (method !== "POST" && /\/(?:me|users?|profile|account|sessions?)\/?$/i.test(path))
  );
}

export function postsLike(routes: readonly Route[], patterns: readonly RegExp[]): Route[] {
  const posts = routes.filter(({ method, slots }) => method === "POST" && slots.length === 0);
  const found = patterns.flatMap((pattern) => posts.filter(({ path }) => pattern.test(path)));
  return [...new Map(found.map((route) => [targetOf(route), route])).values()].slice(0, ROUTES_MAX);
}

/** The routes, and if none of them signs in, those at the usual paths that answer otherwise than a made-up one. */
export async function withUsualPaths(caller: Caller, routes: readonly Route[]): Promise<readonly Route[]> {
  if (postsLike(routes, SIGN_IN_PATHS).length > 0) return routes;
  const unknown = await caller.call(routeAt("POST /no-such-path"), {});
  const found: Route[] = [];
  for (const route of USUAL_PATHS.map((path) => routeAt(`POST ${path}`)))
    if (![0, 404, 405, unknown.status].includes((await caller.call(route, {})).status)) found.push(route);
  return [...routes, ...found];
}

export interface SignIn {
  readonly path: string;
  /** With made-up values. */
  readonly body: object;
  readonly isForm: boolean;
}

export async function findSignIns(caller: Caller, routes: readonly Route[]): Promise<SignIn[]> {
  const found: SignIn[] = [];
  for (const route of postsLike(routes, SIGN_IN_PATHS)) {
    const { shape } = await learnBody(shapeOf(route.body?.media["schema"]), async (body) => {
      const given = await caller.call(route, body);
      // "Wrong email or password" is no complaint about their types.
      const isComplete = hasPassword(body) && leavesOf(body).length > 1;
      return isComplete || isAccepted(given) ? { ...given, status: 403 } : given;
    });
    const [path, isForm] = [targetOf(route), route.body?.type.includes("urlencoded") === true];
    const completed = hasPassword(shape) ? shape : withPassword(shape);
    if (hasPassword(completed)) found.push({ path, body: caller.draw(completed) as object, isForm });
    // A library may have copied the body before it was read, or the route takes only forms.
    else if (SIGN_IN_PATHS.slice(0, -1).some((pattern) => pattern.test(path)))
      for (const asForm of [false, true])
        for (const name of ["email", "username"])
          found.push({ path, body: { [name]: "", password: PASSWORD }, isForm: asForm });
  }
  return found;
}

/** A handler may read the password only once it has found the user. */
function withPassword(shape: Shape): Shape {
  if (!isObject(shape)) return shape;
  const fields = mapFields(shape, (field) => withPassword(field as Shape));
  const hasUser = Object.entries(fields).some(([name, field]) => IDENTITY.test(name) && !isObject(field));
  return hasUser ? { ...fields, password: PASSWORD } : fields;
}

/** @param keepsOthers whether fields stay that say nothing about the account */
export function asAccount(body: unknown, account: KnownAccount, keepsOthers = false): object {
  const { email, name, password } = account;
  const fields = mapFields(body, (field, key) => {
    if (isObject(field)) return asAccount(field, account, keepsOthers);
    if (/pass|pwd/i.test(key) || field === PASSWORD) return password;
    const wantsName = /^user(?:_?name)?$/i.test(key) && !String(field).includes("@");
    if (IDENTITY.test(key)) return wantsName ? (name ?? email) : (email ?? name);
    if (key === "name" && !keepsOthers) return name ?? email;
    return keepsOthers || /type|strategy|method/i.test(key) ? field : undefined;
  });
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

export interface KnownAccount {
  readonly email?: string | undefined;
  readonly name?: string | undefined;
  readonly password: string;
  /** It must not reach the machine file. */
  readonly isPrivate?: boolean;
}

export interface SignUp {
  readonly path: string;
  readonly body: object;
  /** The body for another account, with newly drawn values. */
  readonly bodyFor: (account: KnownAccount) => object;
  /** The fields that the program has read besides. */
  readonly optional: readonly string[];
}

/** Takes the drawn value wherever the pattern or length of a schema rules out that of the account. */
function withinShape(wanted: unknown, drawn: unknown, shape: unknown): unknown {
  if (isObject(wanted))
    return mapFields(wanted, (field, key) => withinShape(field, fieldsOf(drawn)[key], fieldsOf(shape)[key]));
  const schema = fieldsOf(schemaOf(shape as Shape));
  const isLimited = ["pattern", "minLength", "maxLength"].some((keyword) => keyword in schema);
  return isLimited && createSchemaCheck()(schema, wanted) !== undefined ? drawn : wanted;
}

/** A field that both the sign-up and the sign-in take identifies the account, whatever its name is. */
export function asSignedUp(signIn: object, account: KnownAccount, signUp: object): object {
  const given = new Map(leavesOf(signUp).toReversed());
  const usual = fieldsOf(asAccount(signIn, account));
  const fields = mapFields(signIn, (field, key) => {
    if (isObject(field)) return asSignedUp(field, account, signUp);
    // A constant such as a grant type belongs to its own route.
    return usual[key] === field && field !== PASSWORD ? field : (given.get(key) ?? usual[key]);
  });
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

/** Creates the account while it learns the body, since the first user is often the administrator. */
export async function learnSignUp(
  caller: Caller,
  route: Route,
  account: KnownAccount,
): Promise<SignUp | undefined> {
  let best: (SignUp & { readonly isSure: boolean }) | undefined;
  let hasSentPassword = false;
  async function ask(shape: Shape): Promise<ObservedResponse> {
    if (!hasPassword(shape)) return caller.call(route, shape);
    hasSentPassword = true;
    function bodyFor(as: KnownAccount): object {
      const drawn = caller.draw(shape);
      return withinShape(asAccount(drawn, as, true), drawn, shape) as object;
    }
    const body = bodyFor(account);
    const answer = await caller.call(route, body as Shape);
    const isSure = isAccepted(answer) || answer.status === 302 || answer.status === 303;
    // It may fail after it has stored the user, as when it cannot send a mail.
    if (isSure || (best === undefined && answer.status >= 500))
      best = { path: targetOf(route), body, bodyFor, optional: answer.reads, isSure };
    return isSure ? { ...answer, status: 200, reads: [] } : answer;
  }
  await learnBody(shapeOf(route.body?.media["schema"]), ask);
  // A server for one user asks only for a password, and may test for that field without reading it.
  if (!hasSentPassword && SET_UP_PATHS.some((pattern) => pattern.test(route.path)))
    await learnBody({ password: PASSWORD }, ask);
  return best;
}

type Confirmation = NonNullable<PasswordLoginSettings["confirm"]>["request"];

/** The link of a mail may lead to a front end, which passes its token on to one of these. */
export async function findConfirmations(
  caller: Caller,
  routes: readonly Route[],
  email: string,
): Promise<Confirmation[]> {
  const found: Confirmation[] = [];
  const likely = routes.filter(
    ({ path, slots }) =>
      /verif|confirm|activat/i.test(path) &&
      !/send|request|password|2fa|otp/i.test(path) &&
      slots.length <= 1,
  );
  for (const route of likely.slice(0, ROUTES_MAX)) {
    const path = targetOf(route).replaceAll(SLOT, "*");
    const query = route.slots.length > 0 ? path : `${path}?token=*`;
    if (route.method === "GET") found.push([query]);
    if (route.method !== "POST") continue;
    const { reads } = await caller.call(route, {});
    const names = [
      ...new Set([...Object.keys(Object(shapeOf(route.body?.media["schema"])) as object), ...reads]),
    ];
    const body = Object.fromEntries(names.map((name) => [name, /mail/i.test(name) ? email : "*"]));
    found.push(
      ...(names.length > 0
        ? [[path, body] as const]
        : [[query, {}] as const, [path, { token: "*" }] as const]),
    );
  }
  return found;
}
