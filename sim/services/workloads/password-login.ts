/** The most common `login`: post a password, and send back the token or the cookies of the response. */
import { cookiesOf, withCookies } from "./cookies.ts";
import type { OpenapiSettings } from "./declarations.ts";
import { createLoginVisit, type LoginAnswer, type LoginVisit, targetOf } from "./login-visit.ts";
import { fieldsOf, isObject, leavesOf, listOf, textOf } from "./openapi/json.ts";

export interface PasswordLoginSettings {
  /** The path to post to, and the JSON body. With `graphql()` and `trpc()` also an operation, such as `mutation login`, and its input. */
  readonly signIn: readonly [path: string, body: object];
  /** Creates the account if signing in fails. Without it, seed the account in the database's `setup`. */
  readonly signUp?: readonly [path: string, body: object];
  /** Confirms the address after `signUp`, with the last mail to it. */
  readonly confirm?: {
    /** The host and the `mailboxPort` of an `smtp()` machine, such as `mail:8025`. */
    readonly mailbox: string;
    /**
     * The path to get, or to post the body to. The token or code of the mail takes the place of `*`. By default the service is
     * asked for the path of the mail's link.
     */
    readonly request?: readonly [path: string, body?: object];
  };
  /** The body with which a second user signs in. Default with `signUp`: the same, under another address or name. */
  readonly secondUser?: object;
  /** The header for the token, which takes the place of `*`, such as `cookie: jwt=*`. Default: `authorization: Bearer *`. */
  readonly header?: string;
  /** Sent with every request, also with those of the login. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The path that gives a CSRF token: in JSON, in a form, or in a cookie. It is asked before and after signing in. */
  readonly csrf?: string;
  /** Posts the bodies as forms instead of JSON. */
  readonly isForm?: boolean;
}

/** For the name of a field, or for that of its object and its own. In the order of preference. */
const TOKENS = [
  /^access_?(?:token)?$/i,
  /^access_?(?:token)?\.(?:token|value)$/i,
  /^(?!refresh|csrf|xsrf)[^.]*(?:token|jwt)$/i,
  /^(?:token|jwt)\.(?:value|key)$/i,
];
const JWT = /^(?:\w+ )?eyJ[\w-]+\.[\w-]+\.[\w-]*$/;
const TOKEN_LENGTH_MIN = 16;
const TOKEN_HEADER = /^authorization$|-(?:auth|access|session)-token$/;

/** A `login` for `openapi()` and `routes()`. */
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

    /** Each is a new visitor, since a refusal may set cookies too. */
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

/** @param header as in {@link PasswordLoginSettings} */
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

function tokenIn({ body, headers }: LoginAnswer): string | undefined {
  const leaves = namedLeaves([
    body,
    ...[...headers].flatMap(([name, token]) => (TOKEN_HEADER.test(name) ? { token } : [])),
  ]);
  return [
    ...TOKENS.flatMap((wanted) => leaves.filter(({ names }) => names.some((name) => wanted.test(name)))),
    ...leaves.filter(({ value }) => JWT.test(value)),
  ][0]?.value.replace(/^\w+ /, "");
}

/** A token may be a resource, whose id is the secret. */
const idIn = ({ body }: LoginAnswer): string | undefined =>
  namedLeaves(body).find(
    ({ names: [name, path = ""], value }) =>
      name === "id" && !/user|account/i.test(path) && value.length >= TOKEN_LENGTH_MIN,
  )?.value;

/** The outermost first, without what belongs to a refresh token. */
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

/** @returns a description of the answer */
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
  return (
    await visit.send(
      path.replace("*", () => token),
      body && (JSON.parse(filled) as object),
    )
  ).description;
}
