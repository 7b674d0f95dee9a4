/** The most common `login`: post a password, and send back the token or the cookies of the response. */
import type { OpenapiSettings } from "./declarations.ts";
import { leavesOf } from "./openapi/json.ts";

export interface PasswordLoginSettings {
  /** The path to post to, and the JSON body. */
  readonly signIn: readonly [path: string, body: object];
  /** Creates the account if signing in fails. Without it, seed the account in the database's `setup`. */
  readonly signUp?: readonly [path: string, body: object];
  /** The body with which a second user signs in. Default with `signUp`: the same, under another address or name. */
  readonly secondUser?: object;
  /** The header for the token, which takes the place of `*`. Default: `authorization: Bearer *`. */
  readonly header?: string;
}

/** In the order of preference. */
const TOKENS = [/^access_?(?:token)?$/i, /^(?!refresh|csrf|xsrf).*(?:token|jwt)$/i];
const JWT = /^(?:\w+ )?eyJ[\w-]+\.[\w-]+\.[\w-]*$/;

/** A `login` for `openapi()` and `routes()`. */
export function passwordLogin({
  signIn: firstSignIn,
  signUp: firstSignUp,
  secondUser,
  header = "authorization: Bearer *",
}: PasswordLoginSettings): NonNullable<OpenapiSettings["login"]> {
  return async ({ url, signal, fetch, user }) => {
    if (user === 2 && (secondUser ?? firstSignUp) === undefined)
      throw new Error("it has neither signUp nor secondUser");
    const asUser = ([path, body]: PasswordLoginSettings["signIn"]): PasswordLoginSettings["signIn"] => [
      path,
      user === 2 ? { ...withOtherName(body), ...secondUser } : body,
    ];
    const [signIn, signUp] = [asUser(firstSignIn), firstSignUp && asUser(firstSignUp)];
    async function post([path, body]: PasswordLoginSettings["signIn"]) {
      const headers = { "content-type": "application/json" };
      const response = await fetch(url + path, {
        method: "POST",
        headers,
        body: JSON.stringify(body),
        signal,
      });
      const text = await response.text();
      const credentials = response.ok ? credentialsIn(response.headers, text, header) : [];
      return {
        credentials,
        description: `POST ${path} got HTTP ${response.status} ${text.slice(0, 200)}`.trim(),
      };
    }
    let last = await post(signIn);
    let before = "";
    if (last.credentials.length === 0 && signUp !== undefined) {
      before = `${(await post(signUp)).description}, then `;
      last = await post(signIn);
    }
    if (last.credentials.length === 0)
      throw new Error(`${before}${last.description}, without a token or cookie`);
    return Object.fromEntries(last.credentials);
  };
}

function withOtherName(body: object): object {
  return JSON.parse(JSON.stringify(body), (name, value: unknown): unknown => {
    if (typeof value !== "string" || /pass/i.test(name)) return value;
    if (value.includes("@")) return `second.${value}`;
    if (/phone/i.test(name)) return value.replace(/\d$/, (digit) => String((Number(digit) + 1) % 10));
    return /^(?:user_?name|user|login|name|handle|identifier)$/i.test(name) ? `${value}b` : value;
  }) as object;
}

function credentialsIn(headers: Headers, text: string, header: string): [string, string][] {
  let body: unknown = text;
  try {
    body = JSON.parse(text);
  } catch {
    // It may be the bare token.
  }
  const leaves = leavesOf([body, { token: headers.get("authorization") }]);
  const [token] = [
    ...TOKENS.flatMap((wanted) => leaves.filter(([name]) => wanted.test(name))),
    ...leaves.filter(([, value]) => JWT.test(String(value))),
  ].map(([, value]) => String(value).replace(/^\w+ /, ""));
  const [name = "", form = "*"] = header.split(/: */);
  return Object.entries({
    cookie: headers
      .getSetCookie()
      .map((each) => each.split(";")[0])
      .join("; "),
    [name]: token === undefined ? "" : form.replace("*", () => token),
  }).filter(([, value]) => value !== "");
}
