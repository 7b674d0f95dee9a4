/** Identifies the sign-up and login requests in a recording, and the account that sent each other request. */
import { pushTo } from "../../../../engine/kernel/collections.ts";
import { isCommon } from "../../../../engine/text/secret-names.ts";
import { CSRF } from "../../login-visit.ts";
import { leavesOf, textOf } from "../../openapi/json.ts";
import { says, suggestsSignIn, suggestsSignOut, suggestsSignUp } from "../../request-names.ts";
import { type HttpRequest, isGenerated, isRead, labelOf } from "../http-request.ts";
import type { RecordedAccount, Attributed } from "./account.ts";
import { valuesOf } from "./inner-values.ts";
import { isSetEarlier, joinedBy, namesIn } from "./joins.ts";
import { credentialHeadersOf, isCredentialName, JWT } from "./offers.ts";
import type { RecordedExchange } from "./select-requests.ts";
import { anonymousSessions, Sessions, TOKEN_LENGTH_MIN, tokensOf } from "./sessions.ts";
import { EMAIL, PASSWORD, PHONE } from "./stand-ins.ts";
import { isOnSocket } from "../../sockets/methods.ts";

export const IDENTITY =
  /e-?mail|^(?:user(?:_?name|_?id)?|login|identifier|identity|handle|account|nick(?:name)?)$/i;
const SESSION = /sess|sid|token|auth|jwt|login|remember/i;
const LOGIN_VALUES_MAX = 5;

export function attribute(exchanges: readonly RecordedExchange[]): Attributed[] {
  const accounts: RecordedAccount[] = [];
  const sessions = new Sessions<RecordedAccount>(exchanges);
  const signIns = new Map<RecordedAccount, HttpRequest[]>();
  const signUpLabels = new Set<string>();
  const signInLabels = new Set<string>();
  const loginLabels = new Set<string>();
  const issued = issuedPasswords(exchanges);
  const ownFields = unnamedIdentityFields(exchanges, issued);
  const credentials = exchanges.map(({ request }) => credentialsIn(request, issued, ownFields));
  const { mayLogIn, logsInLater } = loginTestsOf(exchanges, credentials);
  const loggedOut = new Set<RecordedAccount | undefined>();
  // An account that uses Basic auth keeps its recorded credentials, since that header cannot be built from
  // generated ones.
  const inBasic = new Set(exchanges.map(({ request }) => basicUserOf(request)));
  let current: RecordedAccount | undefined;

  const all: Attributed[] = [];
  function attributed(exchange: RecordedExchange, at: number): Attributed {
    const { request, reply } = exchange;
    const label = labelOf(request);
    const fields = credentials[at] as RecordedAccount["fields"];
    const names = namesIn(fields);
    const hasPassword = names.length < fields.size;
    const hasIssued = issued.size > 0 && valuesOf(request).some(({ text }) => issued.has(text));
    const tokens = tokensOf(request);
    if (isOnSocket(request.method))
      tokens.push(...valuesOf(request).flatMap(({ text, place }) => (SESSION.test(place.name) ? text : [])));
    const carried = sessions.ownerOf(tokens);
    const sender = carried ?? current;
    const known = accounts.find((each) => isNamedBy(request, names, each, signIns.get(each)));
    const isOpen = hasPassword && names.length > 0 && !isRead(request);
    // When a signed-in user sends `POST /tokens { name }` or `POST /devices/register { name }`, `name` is not
    // an account name.
    const namesAccount =
      names.length > 0 &&
      !isRead(request) &&
      (hasPassword ||
        hasIssued ||
        known !== undefined ||
        signUpLabels.has(label) ||
        signInLabels.has(label) ||
        (current === undefined &&
          valuesOf(request).some(
            ({ place }) => place.name !== "name" && (IDENTITY.test(place.name) || PHONE.test(place.name)),
          )) ||
        (current === undefined && (says("sign-up", label) || says("sign-in", label) || /join/i.test(label))));
    let role: Attributed["role"];
    if (suggestsSignOut(label)) role = "logout";
    else if (suggestsSignIn(label) && !suggestsSignUp(label) && (hasPassword || namesAccount)) role = "login";
    else if (known === undefined && namesAccount && (suggestsSignUp(label) || signUpLabels.has(label)))
      role = "sign-up";
    else if (
      isOpen &&
      known === undefined &&
      (logsInLater(at) || (current === undefined && /users?$|accounts?$|customers?$/i.test(label)))
    )
      role = "sign-up";
    else if (
      isOpen &&
      request.method === "POST" &&
      mayLogIn(exchange) &&
      (current === undefined || (known !== undefined && fields.size === 2))
    )
      role = "login";
    // Rule out misleading route names: `POST /register { email }` may book a seat, and
    // `POST /tools/3/sign-out` may lend a tool.
    if (role === "logout") {
      if (sender === undefined && isAnonymousWork(request)) role = undefined;
    } else if (
      role !== undefined &&
      !hasPassword &&
      !hasIssued &&
      !mayLeadToSession(exchanges.slice(at), names)
    )
      role = undefined;
    const isVisitor = carried === undefined && all.some(({ hasSession }) => hasSession);
    if (isVisitor && role !== "logout" && !loginLabels.has(label)) {
      // If everybody so far has only signed up, the login route is known by its name alone.
      const isLogin = (other: string): boolean => loginLabels.has(other) || says("sign-in", other);
      const logins = credentials.filter(
        (later, then) =>
          then > at &&
          [...later].some(([key, field]) => field === "password" && fields.has(key)) &&
          isLogin(labelOf((exchanges[then] as RecordedExchange).request)),
      );
      // A form's page may start a session too.
      const isForm = isRead(request) && [...(credentials[at + 1]?.values() ?? [])].includes("password");
      const startsSession = !isForm && sessions.begins(exchange);
      const joined = joinedBy({ request, role, fields, logins, startsSession }, all, accounts);
      if (joined !== undefined) {
        if (!accounts.includes(joined)) accounts.push(joined);
        sessions.signIn(exchange, (current = joined));
        return { ...exchange, account: joined, role: "join", issued };
      }
    }
    // The recording may lack a login's cookie, so also recognize the first login by its route name or its
    // redirect.
    const isLoginRoute =
      loginLabels.has(label) ||
      says("sign-in", label) ||
      (loginLabels.size === 0 && (suggestsSignIn(label) || reply?.redirect !== undefined));
    const lacksSession = reply === undefined ? loginLabels.size > 0 : !givesSession(exchange);
    // Credentials sent along with other data, as in a transfer, only confirm that request and are not a
    // login.
    if (role === "login" && hasPassword && lacksSession && !isLoginRoute && hasOtherData(request, fields)) {
      const account = sender ?? known ?? { signsUp: false, fields };
      if (!accounts.includes(account)) accounts.push(account);
      return { ...exchange, account, role: undefined, issued };
    }
    if (role === "login") loginLabels.add(label);
    if (role === "login" && !hasPassword) signInLabels.add(label);
    if (role === "logout") loggedOut.add(sender);
    const isCreation =
      role === "sign-up" &&
      (carried !== undefined || (sender !== undefined && !isVisitor && !suggestsSignUp(label))) &&
      !loggedOut.has(sender) &&
      !signUpLabels.has(label) &&
      !(suggestsSignUp(label) && givesSession(exchange));
    if (isCreation && (accounts.some(({ isLate }) => isLate) || !logsInLater(at))) role = undefined;
    if (role === undefined) noteRenewal(sessions, exchange, carried);
    if (role === undefined || role === "logout") return { ...exchange, account: sender, role, issued };

    const account = known ??
      (names.length === 0 ? current : undefined) ?? {
        signsUp: role === "sign-up" && !names.some((name) => inBasic.has(name)),
        isLate: role === "login" && isSetEarlier(fields, all),
        fields: new Map(),
      };
    if (!accounts.includes(account)) accounts.push(account);
    for (const [value, field] of fields) if (!account.fields.has(value)) account.fields.set(value, field);
    pushTo(signIns, account, request);
    if (isCreation) return { ...exchange, account: sender, role: "creation", created: account, issued };
    if (role === "sign-up") signUpLabels.add(label);
    sessions.signIn(exchange, account);
    // If the login issued no new session, the cookie that the request carried now belongs to the account that
    // logged in.
    if (reply !== undefined && !givesSession(exchange)) sessions.handOver(tokens, account);
    current = account;
    loggedOut.delete(account);
    return { ...exchange, account, role, issued };
  }
  for (const [at, exchange] of exchanges.entries()) {
    const tokens = tokensOf({ ...exchange.request, headers: credentialHeadersOf(exchange.request) });
    const hasSession = sessions.ownerOf(tokens) !== undefined;
    all.push({ ...attributed(exchange, at), hasSession });
  }
  if (accounts.length === 0) return withAnonymousAccounts(all);
  return all.map((each) => ({ ...each, account: each.account ?? accounts[0] }));
}

function loginTestsOf(
  exchanges: readonly RecordedExchange[],
  credentials: RecordedAccount["fields"][],
): { mayLogIn: (exchange: RecordedExchange) => boolean; logsInLater: (at: number) => boolean } {
  const hasCookies = exchanges.some(({ reply }) => Object.keys(reply?.parts.cookie ?? {}).length > 0);
  // A login may show no new cookie: the service may keep the visitor's session, and Chrome omits cookies from
  // exports.
  const mayLogIn = (exchange: RecordedExchange): boolean =>
    exchange.reply === undefined ||
    givesSession(exchange) ||
    (isLoginForm(exchange.request) &&
      (!hasCookies || SESSION.test(textOf(exchange.request.headers["cookie"]))));
  function logsInLater(at: number): boolean {
    const label = labelOf((exchanges[at] as RecordedExchange).request);
    const names = namesIn(credentials[at] as RecordedAccount["fields"]);
    return credentials.some((later, then) => {
      if (then <= at || ![...later.values()].includes("password") || !names.some((name) => later.has(name)))
        return false;
      const other = exchanges[then] as RecordedExchange;
      return labelOf(other.request) !== label && (suggestsSignIn(labelOf(other.request)) || mayLogIn(other));
    });
  }
  return { mayLogIn, logsInLater };
}

/** Gives each session an account, and so its own cookies, if the recording has several and no sign-in. */
function withAnonymousAccounts(all: Attributed[]): Attributed[] {
  const indexes = anonymousSessions(all);
  if (indexes === undefined) return all;
  const accounts = [...new Set(indexes)].map((): RecordedAccount => ({ signsUp: false, fields: new Map() }));
  return all.map((each, at) => ({ ...each, account: accounts[indexes[at] as number] }));
}

/** A session is renewed by a request that carries it, or by a write with a refresh token in its body. */
function noteRenewal(
  sessions: Sessions<RecordedAccount>,
  exchange: RecordedExchange,
  carried?: RecordedAccount,
): void {
  const { request } = exchange;
  const mayRefresh = carried === undefined && !isRead(request) && givesSession(exchange);
  const owner = mayRefresh ? sessions.ownerOf(bodyValuesOf(request).map(({ text }) => text)) : carried;
  if (owner !== undefined) sessions.renew(exchange, owner);
}

const bodyValuesOf = (request: HttpRequest): ReturnType<typeof valuesOf> =>
  valuesOf(request).filter(({ place }) => place.part === "body" && place.isKey !== true);

/**
 * Whether the names in a request are those of an account. One equal name is not enough, since users may share
 * a tenant: no field may name somebody else than it did when the account signed in.
 */
function isNamedBy(
  request: HttpRequest,
  names: readonly string[],
  { fields }: RecordedAccount,
  signIns: readonly HttpRequest[] = [],
): boolean {
  if (!names.some((name) => fields.has(name))) return false;
  const earlier = signIns.flatMap(bodyValuesOf).filter(({ text }) => fields.has(text));
  return !bodyValuesOf(request).some(
    ({ text, place }) =>
      names.includes(text) && !fields.has(text) && earlier.some((each) => each.place.name === place.name),
  );
}

/**
 * Finds the fields that name a user although `IDENTITY` does not know them. If a password is answered with a
 * session, something beside it says whose password it is: an address, or else the text that differs between
 * such requests, or else the only one.
 */
function unnamedIdentityFields(
  exchanges: readonly RecordedExchange[],
  issued: ReadonlySet<string>,
): Set<string> {
  const logins = exchanges.flatMap((exchange) => {
    const { request } = exchange;
    const kinds = [...credentialsIn(request, issued, new Set()).values()];
    if (kinds.join() !== "password" || isRead(request) || !givesSession(exchange)) return [];
    const isTyped = (text: string): boolean =>
      EMAIL.test(text) || (/\p{L}/u.test(text) && !isGenerated(text) && !/^(?:true|false|on)$|\//.test(text));
    return [
      bodyValuesOf(request).filter(
        ({ text, place: { name } }) => isTyped(text) && !PASSWORD.test(name) && !isCredentialName(name),
      ),
    ];
  });
  return new Set(
    logins.flatMap((values) => {
      const varying = values.find(({ text, place }) =>
        logins.flat().some((other) => other.place.name === place.name && other.text !== text),
      );
      const only = values.length === 1 ? values[0] : undefined;
      return (values.find(({ text }) => EMAIL.test(text)) ?? varying ?? only)?.place.name ?? [];
    }),
  );
}

/**
 * Whether the request acts on some resource or data without carrying a session, and so cannot be a logout.
 */
const isAnonymousWork = (request: HttpRequest): boolean =>
  (labelOf(request).includes("{id}") || hasOtherData(request, new Map())) &&
  !valuesOf(request).some(({ place }) => place.name === "cookie" || isCredentialName(place.name));

/**
 * Whether the first exchange, or a later one with one of these account names, may give a credential to later
 * requests.
 */
function mayLeadToSession(exchanges: readonly RecordedExchange[], names: readonly string[]): boolean {
  const inHeaders = new Set(
    exchanges.flatMap(({ request }) =>
      Object.entries(request.headers).flatMap(([name, value]) =>
        name === "content-length" ? [] : textOf(value).split(/[ ;]|=(?=[^=;])/),
      ),
    ),
  );
  if (names.some((name) => inHeaders.has(name))) return true;
  return exchanges.some((exchange) => {
    const { request, reply } = exchange;
    if (!valuesOf(request).some(({ text }) => names.includes(text))) return false;
    // Assume that the response starts a session: Chrome omits cookies from its exports, so only the replay
    // can tell.
    if (reply === undefined || says("sign-in", labelOf(request))) return true;
    const { body, cookie, mail } = reply.parts;
    return (
      givesSession(exchange) ||
      leavesOf([cookie, mail]).length > 0 ||
      leavesOf(body).some(([, value]) => inHeaders.has(String(value)))
    );
  });
}

/** Whether the response contains a new session cookie or a token. */
function givesSession({ request, reply }: RecordedExchange): boolean {
  const { body, header, cookie } = reply?.parts ?? {};
  const sent = textOf(request.headers["cookie"]);
  const isNew = (value: string): boolean =>
    ![value, encodeURIComponent(value)].some((form) => sent.includes(form));
  const isToken = ([name, value]: readonly [string, unknown]): boolean =>
    JWT.test(String(value)) || (SESSION.test(name) && String(value).length >= TOKEN_LENGTH_MIN);
  return (
    leavesOf(cookie).some(
      ([name, value]) =>
        !CSRF.test(name) &&
        isNew(String(value)) &&
        (SESSION.test(name) || String(value).length >= TOKEN_LENGTH_MIN),
    ) || leavesOf([body, header]).some((leaf) => !CSRF.test(leaf[0]) && isToken(leaf))
  );
}

/** Whether the request body has anything besides credentials, a CSRF token and checkboxes. */
const hasOtherData = (request: HttpRequest, credentials: RecordedAccount["fields"]): boolean =>
  valuesOf(request).some(
    ({ text, place }) =>
      place.part === "body" &&
      place.isKey !== true &&
      !credentials.has(text) &&
      !credentials.has(passwordKey(text)) &&
      !CSRF.test(place.name) &&
      !/^(?:true|false|on|)$/.test(text),
  );

/** A login form has few fields, and no resource id in its path. */
const isLoginForm = (request: HttpRequest): boolean =>
  !labelOf(request).includes("{id}") &&
  valuesOf(request).filter(({ place }) => place.part === "body").length <= LOGIN_VALUES_MAX;

/**
 * Finds the passwords that the service generated: those that appear in a response before any request sends
 * them.
 */
function issuedPasswords(exchanges: readonly RecordedExchange[]): Set<string> {
  const sent = exchanges.map(({ request }) => valuesOf(request));
  const open = new Set(
    sent.flat().flatMap(({ text, place }) => (PASSWORD.test(place.name) && !isCommon(text) ? text : [])),
  );
  const issued = new Set<string>();
  for (const [at, { reply }] of exchanges.entries()) {
    for (const { text } of sent[at] ?? []) open.delete(text);
    for (const [, value] of open.size === 0 ? [] : leavesOf(reply?.parts.body))
      if (open.has(String(value))) issued.add(String(value));
  }
  return issued;
}

function basicUserOf({ headers }: HttpRequest): string | undefined {
  const [, encoded] = /^Basic (.+)/.exec(textOf(headers["authorization"])) ?? [];
  return encoded && Buffer.from(encoded, "base64").toString().replace(/:.*/s, "");
}

/** @param ownFields further fields that name a user, in a request with a password */
function credentialsIn(
  request: HttpRequest,
  issued: ReadonlySet<string>,
  ownFields: ReadonlySet<string>,
): RecordedAccount["fields"] {
  const fields: RecordedAccount["fields"] = new Map();
  const values = valuesOf(request).filter(
    ({ text, place }) => text !== "" && (place.part === "body" || place.part === "query"),
  );
  const hasPassword = values.some(({ place }) => PASSWORD.test(place.name));
  for (const { text, place } of values) {
    const isIdentity = IDENTITY.test(place.name) || (hasPassword && ownFields.has(place.name));
    if (isIdentity && !/^(?:true|false|on|\d)$/.test(text))
      fields.set(text, EMAIL.test(text) || /mail/i.test(place.name) ? "email" : "name");
  }
  // Use a phone number or `name` as the account identifier only if there is no other.
  for (const { text, place } of fields.size === 0 ? values : [])
    if (PHONE.test(place.name) || place.name === "name")
      fields.set(text, place.name === "name" ? "name" : "phone");
  // Prefix the password's key, since an account's password may equal its name.
  for (const { text, place } of values)
    if (PASSWORD.test(place.name) && !issued.has(text)) fields.set(passwordKey(text), "password");
  return fields;
}

export const passwordKey = (text: string): string => `password ${text}`;
