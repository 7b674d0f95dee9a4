/** Calls the user's `login` function from the machine file (the file that declares the simulated system). */
import { cookiesOf, withCookies } from "./cookies.ts";
import type { OpenapiSettings } from "./declarations.ts";
import { fieldsOf, isObject, textOf } from "./openapi/json.ts";

type Login = NonNullable<OpenapiSettings["login"]>;
export type Credentials = Readonly<Record<string, string>>;

/** Calls `login` and validates the headers that it returns. Header names are converted to lower case. */
export async function credentialsOf(
  login: Login | undefined,
  call: Parameters<Login>[0],
): Promise<Credentials> {
  const headers: unknown = login === undefined ? {} : await login(call);
  const entries =
    Symbol.iterator in fieldsOf(headers) ? [...(headers as Headers)] : Object.entries(fieldsOf(headers));
  if (!isObject(headers) || "ok" in headers)
    throw new Error('expected it to return headers, such as { authorization: "..." }');
  const missing = entries.find(([, value]) => /^$|\b(?:undefined|null)$/.test(textOf(value)));
  if (missing !== undefined) throw new Error(`the header "${missing[0]}" lacks its value`);
  const named = Object.fromEntries(entries.map(([name, value]) => [name.toLowerCase(), textOf(value)]));
  return withCookies(named, cookiesOf(Symbol.iterator in headers ? named : headers));
}
