/** Tries to log in with a password, using either a known account or a newly registered one. */
import { isDeepStrictEqual } from "node:util";
import { cookiesOf, withCookies } from "../../workloads/cookies.ts";
import { createLoginVisit } from "../../workloads/login-visit.ts";
import { isObject, mapFields } from "../../workloads/openapi/json.ts";
import { withValue } from "../../workloads/openapi/procedures.ts";
import { fullPath, type Route } from "../../workloads/openapi/routes.ts";
import { passwordLogin, type PasswordLoginSettings, withToken } from "../../workloads/password-login.ts";
import { LOGIN_PAGE, SET_UP_PATHS, SIGN_UP_PATHS } from "../../workloads/request-names.ts";
import {
  asAccount,
  asSignedUp,
  findConfirmations,
  findSignIns,
  type KnownAccount,
  learnSignUp,
  postsLike,
  type SignIn,
  type SignUp,
  withUsualPaths,
} from "./account-routes.ts";
import {
  ACCOUNTS_MAX,
  bestOf,
  callOf,
  type Headers,
  headersIn,
  isDone,
  rate,
  type LoginSearch,
  type Tried,
} from "./login-search.ts";
import { PASSWORD } from "./schema-shape.ts";

const TOKEN_HEADERS = [
  "authorization: Token *",
  "authorization: JWT *",
  "authorization: *",
  "x-access-token: *",
  "x-auth-token: *",
  ...["token", "jwt", "access_token", "accessToken"].map((name) => `cookie: ${name}=*`),
];
const SIMULATED = { email: "simulated@example.com", name: "simulated", password: PASSWORD };
const USUAL_ACCOUNTS = ["admin", "password"].map((password) => ({
  email: "admin@example.com",
  name: "admin",
  password,
}));
/**
 * Signs in only once, since sign-ins are often rate-limited, and then tries the token in different headers.
 */
async function trySettings(
  search: LoginSearch,
  settings: PasswordLoginSettings,
  isPrivate?: boolean,
): Promise<Tried | undefined> {
  let given: Headers;
  try {
    given = await passwordLogin({ ...settings, header: "token: *" })(callOf(search));
  } catch (error) {
    const refused = { settings, isPrivate, problem: (error as Error).message };
    // Prefer to report the failure of a newly registered account, which is more informative than that of a
    // guessed one.
    if (search.refused === undefined || (settings.signUp && !search.refused.settings?.signUp))
      search.refused = refused;
    return undefined;
  }
  const { token, ...others } = given;
  const known = bestOf(search)?.login.settings;
  const fixed = search.tried.find(
    ({ login }) => login.headers !== undefined && login.headers === settings.headers,
  );
  const headers =
    known === undefined && token !== undefined
      ? [undefined, ...headersIn(search.leads.texts), ...TOKEN_HEADERS]
      : [known?.header];
  let best: Tried | undefined;
  for (const header of new Set(headers)) {
    const login = { settings: { ...settings, ...(header !== undefined && { header }) }, isPrivate };
    const tried = await rate(search, login, withToken(withCookies(others, cookiesOf(given)), token, header));
    if (best === undefined || tried.score > best.score) best = tried;
    if (tried.score > Math.max(search.guards.length, fixed?.score ?? 0) || search.guards.length === 0) break;
  }
  return best;
}

export async function tryPasswords(search: LoginSearch): Promise<void> {
  const { caller, leads } = search;
  caller.credentials = leads.headers ?? {};
  const routes = await withUsualPaths(caller, search.routes);
  const csrf = await findCsrf(search, routes);
  const signIns = leads.signIn === undefined ? await findSignIns(caller, routes) : [leads.signIn];
  const settingsOf = ({ path, isForm }: SignIn, body: object): PasswordLoginSettings => ({
    signIn: [path, body],
    ...(leads.headers && { headers: leads.headers }),
    ...(csrf !== undefined && { csrf }),
    ...(isForm && { isForm }),
  });
  /** @param second builds the sign-up body for a second user */
  async function tryAccount(
    account: KnownAccount,
    more?: Pick<PasswordLoginSettings, "signUp" | "confirm">,
    second?: SignUp["bodyFor"],
  ) {
    for (const signIn of signIns) {
      const usual = signIn === leads.signIn ? signIn.body : asAccount(signIn.body, account);
      const body =
        signIn === leads.signIn || more?.signUp === undefined
          ? usual
          : asSignedUp(signIn.body, account, more.signUp[1]);
      // Build the second user here if needed, because the default one only varies names and emails and
      // ignores the schema.
      const other = { ...account, email: `second.${account.email}`, name: `${account.name}b` };
      const secondUser =
        second && !isDeepStrictEqual(body, usual) && asSignedUp(signIn.body, other, second(other));
      const settings = { ...more, ...settingsOf(signIn, body), ...(secondUser && { secondUser }) };
      const tried = await trySettings(search, settings, account.isPrivate);
      if (tried === undefined) continue;
      // This sign-in route works, so drop the other candidate routes for the remaining accounts.
      if (tried.score > search.guards.length) signIns.splice(0, Infinity, signIn);
      return tried;
    }
    return undefined;
  }
  if (signIns.length === 0) return;

  const named = leads.account === undefined ? leads.accounts.slice(0, ACCOUNTS_MAX) : [leads.account];
  const seeded: Tried[] = [];
  for (const account of named) {
    if (isDone(search) && seeded.length > 1) break;
    const tried = await tryAccount(account);
    if (tried !== undefined) seeded.push(tried);
  }
  addSecondUser(search, seeded);
  if (leads.account !== undefined && seeded.length > 0) return;

  const first = leads.account ?? SIMULATED;
  let count = 0;
  /**
   * Returns a new account for each sign-up attempt, because an earlier attempt may already have created the
   * last one.
   */
  const fresh = (): KnownAccount =>
    count++ === 0 || leads.account
      ? first
      : { ...first, email: `simulated${count}@example.com`, name: `simulated${count}` };
  for (const route of [...postsLike(routes, SET_UP_PATHS), ...postsLike(routes, SIGN_UP_PATHS)]) {
    if (isDone(search)) return;
    const account = count === 0 ? first : fresh();
    const signUp = await learnSignUp(caller, route, account);
    if (signUp === undefined) continue;
    count ||= 1;
    const { bodyFor } = signUp;
    const signUpOf = (as: KnownAccount, role: Role = (body) => body) =>
      [signUp.path, role(as === account ? signUp.body : bodyFor(as))] as const;
    const tried = await tryAccount(account, { signUp: signUpOf(account) }, bodyFor);
    let confirm: Pick<PasswordLoginSettings, "confirm"> = {};
    if (tried === undefined || tried.isUnconfirmed) {
      const { mailbox } = leads;
      search.needsMail = true;
      for (const request of mailbox === undefined
        ? []
        : [undefined, ...(await findConfirmations(caller, routes, "@"))]) {
        const as = fresh();
        const [path = "", body] = request ?? [];
        const filled = body && mapFields(body, (value) => (value === "@" ? as.email : value));
        const how = {
          confirm: {
            mailbox: mailbox ?? "",
            ...(request && { request: filled ? ([path, filled] as const) : request }),
          },
        };
        if ((await tryAccount(as, { signUp: signUpOf(as), ...how }, bodyFor))?.isUnconfirmed !== false)
          continue;
        if (!JSON.stringify(how).includes("@")) confirm = how;
        break;
      }
    }
    for (const role of asAdministrator(signUp)) {
      if (isDone(search)) return;
      const as = fresh();
      await tryAccount(as, { signUp: signUpOf(as, role), ...confirm }, (other) => role(bodyFor(other)));
    }
    if (bestOf(search)?.login.settings?.signUp !== undefined) return;
  }
  for (const account of leads.account === undefined && bestOf(search) === undefined ? USUAL_ACCOUNTS : [])
    await tryAccount(account);
}

/** Adds a second account to each login found in the seed data, because testing for races needs two users. */
function addSecondUser({ tried }: LoginSearch, seeded: readonly Tried[]): void {
  for (const each of seeded) {
    const { settings } = each.login;
    const other = seeded
      .map(({ login }) => login.settings?.signIn[1])
      .find((body) => !isDeepStrictEqual(body, settings?.signIn[1]));
    if (settings === undefined || other === undefined) continue;
    const login = { ...each.login, settings: { ...settings, secondUser: other } };
    tried[tried.indexOf(each)] = { ...each, login };
  }
}

type Role = (signUpBody: object) => object;

/** Returns variants of the sign-up body that request admin rights, if the route reads a role field. */
function asAdministrator({ body, optional }: SignUp): Role[] {
  const present = Object.entries(body).flatMap(([name, field]) =>
    isObject(field) ? Object.keys(field).map((inner) => `${name}.${inner}`) : name,
  );
  const path = [...present, ...optional].find((each) => /(?:^|\.)(?:roles?|(?:is_?)?admin)$/i.test(each));
  if (path === undefined) return [];
  const roles = ["admin", "ADMIN"].map((role) => (path.endsWith("s") ? [role] : role));
  const values = /admin$/i.test(path) ? [true] : roles;
  return values.map((value) => (own) => withValue(own, path.split("."), value) as object);
}

/** Returns the path that supplies a CSRF token, if any, and stores the token in `caller.credentials`. */
async function findCsrf(search: LoginSearch, routes: readonly Route[]): Promise<string | undefined> {
  const { caller } = search;
  const pages = routes
    .filter(({ method, slots, procedure }) => method === "GET" && slots.length === 0 && !procedure)
    .map(fullPath);
  const named = pages.filter((path) => /[cx]srf/i.test(path));
  for (const path of [...named, ...pages.filter((each) => LOGIN_PAGE.test(each)).slice(0, 1), "/"]) {
    const visit = createLoginVisit(callOf(search), caller.credentials);
    if (!(await visit.fetchCsrf(path).catch(() => false))) continue;
    caller.credentials = visit.headers();
    return path;
  }
  // Fall back to a route with CSRF in its name, which may respond only after a sign-in.
  return named[0];
}
