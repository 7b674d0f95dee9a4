/** Finds the requests that sign up and log in, and the account with which each other request was sent. */
import { leavesOf, textOf } from "../../openapi/json.ts";
import { type HttpRequest, isRead, labelOf } from "../http-request.ts";
import { valuesOf } from "./inner-values.ts";
import type { Exchange } from "./select-requests.ts";
import { EMAIL, PASSWORD, PHONE } from "./stand-ins.ts";

export interface Account {
  /** Otherwise it existed before the recording began. */
  readonly signsUp: boolean;
  /** What each recorded value is to it. */
  readonly fields: Map<string, "email" | "name" | "phone" | "password">;
}

export interface Attributed extends Exchange {
  /** Undefined if nobody signs in. */
  readonly account: Account | undefined;
  readonly role: "sign-up" | "login" | "logout" | undefined;
}

const SIGN_UP =
  /sign.?up|regist(?:er|ration)|\bjoin\b|\bsetup(?![a-z])|\binstall|create.?(?:admin|account|user)/i;
const LOGIN =
  /log.?in|sign.?in|authenticat|\bsessions?$|\btokens?$|\bauth(?:\/\w+)?$|create_?(?:token|session)$|callback\/credentials|auth.with.password/i;
const LOGOUT = /log.?out|sign.?out|^DELETE .*\/(?:sessions?|login)$/i;
const IDENTITY = /e-?mail|^(?:user(?:_?name|_?id)?|login|identifier|identity|handle|account|nick(?:name)?)$/i;
const TOKEN_LENGTH_MIN = 16;

export function attribute(exchanges: readonly Exchange[]): Attributed[] {
  const accounts: Account[] = [];
  const byToken = new Map<string, Account>();
  const signUpLabels = new Set<string>();
  const signInLabels = new Set<string>();
  const credentials = exchanges.map(({ request }) => credentialsIn(request));
  // A header cannot be made of a made-up name and password, so such an account keeps its own.
  const inBasic = new Set(exchanges.map(({ request }) => basicUserOf(request)));
  let current: Account | undefined;

  const all = exchanges.map((exchange, at): Attributed => {
    const { request, reply } = exchange;
    const label = labelOf(request);
    const fields = credentials[at] as Account["fields"];
    const names = [...fields].flatMap(([value, field]) => (field === "password" ? [] : value));
    const hasPassword = names.length < fields.size;
    const tokens = Object.values(request.headers).flatMap((value) => textOf(value).split(/[ ;]|=(?=[^=;])/));
    const sender = tokens.map((token) => byToken.get(token)).findLast(Boolean) ?? current;
    const known = accounts.find((each) => names.some((name) => each.fields.has(name)));
    const isOpen = hasPassword && names.length > 0 && !isRead(request);
    const logsInLater = (): boolean =>
      credentials.some(
        (later, then) =>
          then > at &&
          [...later.values()].includes("password") &&
          names.some((name) => later.has(name)) &&
          labelOf((exchanges[then] as Exchange).request) !== label,
      );
    // `POST /tokens { name }` or `POST /devices/register { name }` of somebody who is signed in names no account.
    const namesAccount =
      names.length > 0 &&
      !isRead(request) &&
      (hasPassword ||
        known !== undefined ||
        signUpLabels.has(label) ||
        signInLabels.has(label) ||
        (current === undefined &&
          valuesOf(request).some(
            ({ place }) => place.name !== "name" && (IDENTITY.test(place.name) || PHONE.test(place.name)),
          )) ||
        (current === undefined && /sign.?(?:up|in)|log.?in|regist|join/i.test(label)));
    let role: Attributed["role"];
    if (LOGOUT.test(label)) role = "logout";
    else if (LOGIN.test(label) && !SIGN_UP.test(label) && (hasPassword || namesAccount)) role = "login";
    else if (known === undefined && namesAccount && (SIGN_UP.test(label) || signUpLabels.has(label)))
      role = "sign-up";
    else if (
      isOpen &&
      known === undefined &&
      (logsInLater() || (current === undefined && /users?$|accounts?$|customers?$/i.test(label)))
    )
      role = "sign-up";
    else if (
      isOpen &&
      request.method === "POST" &&
      (current === undefined || (known !== undefined && fields.size === 2))
    )
      role = "login";
    if (role === "login" && !hasPassword) signInLabels.add(label);
    if (role === undefined || role === "logout") return { ...exchange, account: sender, role };

    const account = known ??
      (names.length === 0 ? current : undefined) ?? {
        signsUp: role === "sign-up" && !names.some((name) => inBasic.has(name)),
        fields: new Map(),
      };
    if (!accounts.includes(account)) accounts.push(account);
    for (const [value, field] of fields) if (!account.fields.has(value)) account.fields.set(value, field);
    // An administrator who creates an account is still the one who is signed in.
    if (role === "sign-up" && sender?.signsUp === false && !SIGN_UP.test(label))
      return { ...exchange, account: sender, role: undefined };
    if (role === "sign-up") signUpLabels.add(label);
    for (const [, value] of leavesOf([reply?.parts.body, reply?.parts.header, reply?.parts.cookie]))
      if (String(value).length >= TOKEN_LENGTH_MIN)
        for (const form of [String(value), encodeURIComponent(value)]) byToken.set(form, account);
    current = account;
    return { ...exchange, account, role };
  });
  return all.map((each) => ({ ...each, account: each.account ?? accounts[0] }));
}

function basicUserOf({ headers }: HttpRequest): string | undefined {
  const [, encoded] = /^Basic (.+)/.exec(textOf(headers["authorization"])) ?? [];
  return encoded && Buffer.from(encoded, "base64").toString().replace(/:.*/s, "");
}

function credentialsIn(request: HttpRequest): Account["fields"] {
  const fields: Account["fields"] = new Map();
  const values = valuesOf(request).filter(
    ({ text, place }) => text !== "" && (place.part === "body" || place.part === "query"),
  );
  for (const { text, place } of values) {
    if (IDENTITY.test(place.name) && !/^(?:true|false|on|\d)$/.test(text))
      fields.set(text, EMAIL.test(text) || /mail/i.test(place.name) ? "email" : "name");
  }
  // These name an account only if nothing else does.
  for (const { text, place } of fields.size === 0 ? values : [])
    if (PHONE.test(place.name) || place.name === "name")
      fields.set(text, place.name === "name" ? "name" : "phone");
  // An account may have its name as its password, so the two are kept apart.
  for (const { text, place } of values)
    if (PASSWORD.test(place.name)) fields.set(passwordKey(text), "password");
  return fields;
}

export const passwordKey = (text: string): string => `password ${text}`;
