/**
 * Implements the most common `login`: post a password, then send the response's token or cookies with later
 * requests.
 */
import { cookiesOf, withCookies } from "./cookies.ts";
import type { OpenapiSettings } from "./declarations.ts";
import { createLoginVisit, type LoginResponse, type LoginVisit, targetOf } from "./login-visit.ts";
import { fieldsOf, isObject, leavesOf, listOf, textOf } from "./openapi/json.ts";

export interface PasswordLoginSettings {
  /**
   * The path to post to, and the JSON body. With `graphql()` and `trpc()`, the path may be an operation like
   * `mutation login`.
   */
  readonly signIn: readonly [path: string, body: object];
  /**
   * The request that creates the account if signing in fails. Without it, seed the account in the database's
   * `setup`.
   */
  readonly signUp?: readonly [path: string, body: object];
  /** Confirms the email address after `signUp`, using the latest email sent to that address. */
  readonly confirm?: {
    /** The host and the `mailboxPort` of an `smtp()` machine, such as `mail:8025`. */
    readonly mailbox: string;
    /**
     * The confirmation request: a path to GET, or a path and a body to POST. `*` is replaced with the token
     * or code from the email. By default, the path of the email's link is requested from the service.
     */
    readonly request?: readonly [path: string, body?: object];
  };
  /**
   * The sign-in body for a second user. If `signUp` is set, it defaults to the first user's body with another
   * address or name.
   */
  readonly secondUser?: object;
  /**
   * The header that carries the token, with `*` as the placeholder, such as `cookie: jwt=*`. Default:
   * `authorization: Bearer *`.
   */
  readonly header?: string;
  /** Headers to send with every request, including the login requests. */
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * The path that returns a CSRF token, in JSON, a form or a cookie. It is requested before and after signing
   * in.
   */
  readonly csrf?: string;
  /** Posts the bodies as forms instead of JSON. */
  readonly isForm?: boolean;
}

/** Patterns for the token's field, matched against `name` and `parent.name`, in order of preference. */
const TOKENS = [
  /^access_?(?:token)?$/i,
  /^access_?(?:token)?\.(?:token|value)$/i,
  /^(?!refresh|csrf|xsrf)[^.]*(?:token|jwt)$/i,
  /^(?:token|jwt)\.(?:value|key)$/i,
];
const JWT = /^(?:\w+ )?eyJ[\w-]+\.[\w-]+\.[\w-]*$/;
const TOKEN_LENGTH_MIN = 16;
const TOKEN_HEADER = /^authorization$|-(?:auth|access|session)-token$/;

/** Creates a `login` function for `openapi()` and `routes()`. */
export function passwordLogin({
  signIn: firstSignIn,
  signUp: firstSignUp,
  confirm,
  secondUser,
  header,
  headers,
  csrf,
  isForm,
}: PasswordLoginSettings): NonNullable<OpenapiSettings["login"]> {
  return async ({ url, signal, fetch, user }) => {
    if (user === 2 && (secondUser ?? firstSignUp) === undefined)
      throw new Error("it has neither signUp nor secondUser");
    const asUser = ([path, body]: PasswordLoginSettings["signIn"]): PasswordLoginSettings["signIn"] => [
      path,
      user === 2 ? { ...withOtherName(body), ...secondUser } : body,
    ];
    const [signIn, signUp] = [asUser(firstSignIn), firstSignUp && asUser(firstSignUp)];

    /** Each attempt starts with an empty cookie jar, because a rejected login may set cookies too. */
    async function post([path, body]: PasswordLoginSettings["signIn"]) {
      const visit = createLoginVisit({ url, fetch, signal }, headers);
      if (csrf !== undefined) await visit.fetchCsrf(csrf);
      const answer = await visit.send(path, body, isForm);
      const token = tokenIn(answer) ?? (/token|session/i.test(path) ? idIn(answer) : undefined);
      const isIn = answer.isAccepted && (token !== undefined || answer.headers.getSetCookie().length > 0);
      return { visit, token, isIn, description: answer.description };
    }
    let last = await post(signIn);
    const steps: string[] = [];
    if (!last.isIn && signUp !== undefined) {
      const { visit, description } = await post(signUp);
      steps.push(description);
      if (confirm !== undefined) {
        const [, address = ""] = leavesOf(signUp[1]).find(([, value]) => String(value).includes("@")) ?? [];
        const mail = await fetch(`http://${confirm.mailbox}/last?to=${encodeURIComponent(address)}`, {
          signal,
        });
        const [path, body] = confirm.request ?? [];
        steps.push(
          await follow(visit, await mail.json(), path, body && user === 2 ? withOtherName(body) : body),
        );
      }
      last = await post(signIn);
    }
    if (!last.isIn)
      throw new Error(`${[...steps, last.description].join(", then ")}, without a token or cookie`);
    if (csrf !== undefined) await last.visit.fetchCsrf(csrf);
    return withToken(last.visit.headers(), last.token, header);
  };
}

/** Adds the token to the headers. `header` has the same format as in {@link PasswordLoginSettings}. */
export function withToken(
  headers: Readonly<Record<string, string>>,
  token: string | undefined,
  header = "authorization: Bearer *",
): Readonly<Record<string, string>> {
  if (token === undefined) return headers;
  const [name = "", form = "*"] = header.split(/: */);
  const value = form.replace("*", () => token);
  const cookieOf = cookiesOf(headers);
  return name === "cookie"
    ? withCookies(headers, (target) => [cookieOf(target), value].filter(Boolean).join("; "))
    : withCookies({ ...headers, [name]: value }, cookieOf);
}

function withOtherName(body: object): object {
  return JSON.parse(JSON.stringify(body), (name, value: unknown): unknown => {
    if (typeof value !== "string" || /pass/i.test(name)) return value;
    if (value.includes("@")) return `second.${value}`;
    if (/phone/i.test(name)) return value.replace(/\d$/, (digit) => String((Number(digit) + 1) % 10));
    return /^(?:user_?name|user|login|name|handle|identifier)$/i.test(name) ? `${value}b` : value;
  }) as object;
}

function tokenIn({ body, headers }: LoginResponse): string | undefined {
  const leaves = namedLeaves([
    body,
    ...[...headers].flatMap(([name, token]) => (TOKEN_HEADER.test(name) ? { token } : [])),
  ]);
  return [
    ...TOKENS.flatMap((wanted) => leaves.filter(({ names }) => names.some((name) => wanted.test(name)))),
    ...leaves.filter(({ value }) => JWT.test(value)),
  ][0]?.value.replace(/^\w+ /, "");
}

/** Finds a token that the API returns as a resource, whose `id` is the secret. */
const idIn = ({ body }: LoginResponse): string | undefined =>
  namedLeaves(body).find(
    ({ names: [name, path = ""], value }) =>
      name === "id" && !/user|account/i.test(path) && value.length >= TOKEN_LENGTH_MIN,
  )?.value;

/**
 * All strings and numbers in the body with their field names, outermost first. Objects named `refresh…` are
 * skipped.
 */
function namedLeaves(body: unknown): { names: string[]; value: string }[] {
  const all = [{ outer: "", name: "", value: body }];
  for (const { outer, name, value } of all) {
    for (const item of listOf(value)) all.push({ outer, name, value: item });
    if (isObject(value) && !/^refresh/i.test(name))
      for (const [key, field] of Object.entries(value)) all.push({ outer: name, name: key, value: field });
  }
  return all.flatMap(({ outer, name, value }) =>
    typeof value === "number" || textOf(value) !== ""
      ? { names: [name, `${outer}.${name}`], value: String(value) }
      : [],
  );
}

/** Confirms the account with the link or code in the email. Returns a description of the response. */
async function follow(
  visit: LoginVisit,
  mail: unknown,
  path: string | undefined,
  body: object | undefined,
): Promise<string> {
  const text = ["text", "html"].map((part) => textOf(fieldsOf(mail)[part])).join("\n");
  const links =
    text
      .replaceAll("&amp;", "&")
      .replaceAll("&#x3D;", "=")
      .match(/https?:\/\/[^\s"'<>)\]]+/g) ?? [];
  const link = links.find((each) => /verif|confirm|activat|token/i.test(each))?.replace(/[.,]$/, "");
  if (path === undefined) {
    const target = link ?? links[0];
    if (target === undefined) return "the mail has no link";
    return (await visit.send(targetOf(target, "http://service"))).description;
  }
  const [longest] = (link?.split(/[/?&=#]/).slice(3) ?? [])
    .filter((part) => !/@|%40/.test(part))
    .toSorted((a, b) => b.length - a.length);
  const token = longest ?? /(?<![#\w])\d{4,8}\b/.exec(text)?.[0] ?? "";
  const filled = JSON.stringify(body, (_, value: unknown) =>
    value === "*" ? decodeURIComponent(token) : value,
  );
  const target = path.replace("*", () => token);
  const { description } = await visit.send(target, body && (JSON.parse(filled) as object));
  return description;
}
