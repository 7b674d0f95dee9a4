/**
 * Keeps cookies and sends them back, by RFC 6265. `Domain` and `Secure` do not count, since there is only the one service. A
 * cookie does not expire while it is kept: the service decides when a session ends.
 */

type Fields = Readonly<Record<string, string>>;

interface Cookie {
  readonly name: string;
  readonly value: string;
  /** Undefined if it names none. */
  readonly path: string | undefined;
  readonly isRemoved: boolean;
}

/** By path and name, the oldest first. */
export type CookieJar = Map<string, Cookie & { readonly path: string }>;

/** @param headers of a response, with names in lower case. HAR files join several cookies by line breaks */
export function cookiesIn(headers: readonly (readonly [string, string])[]): Cookie[] {
  // The service's clock may be off. Without it, only a date of the last century is known to be over.
  const nowMs = Date.parse(headers.find(([name]) => name === "date")?.[1] ?? "") || Date.UTC(2000, 0);
  const lines = headers.flatMap(([name, value]) => (name === "set-cookie" ? value.split("\n") : []));
  return lines.flatMap((line) => {
    const [[name, value] = ["", ""], ...attributes] = line.split(";").map(pairOf);
    if (name === "" || !/^[^;]*=/.test(line)) return [];
    const named = new Map(attributes.map(([key, text]) => [key.toLowerCase(), text]));
    const [path, age = "", expiry = ""] = ["path", "max-age", "expires"].map((key) => named.get(key));
    const isRemoved = /^-?\d+$/.test(age) ? Number(age) <= 0 : Date.parse(expiry) <= nowMs;
    return { name, value, path: path?.startsWith("/") === true ? path : undefined, isRemoved };
  });
}

function pairOf(text: string): [string, string] {
  const [name = "", value = ""] = text.split(/=(.*)/s);
  return [name.trim(), value.trim()];
}

/** @param target of the request. A cookie that names no path is for the folder of this one */
export function keepCookies(jar: CookieJar, headers: Headers, target: string): void {
  const folder = pathOf(target).replace(/\/[^/]*$/, "") || "/";
  for (const { path = folder, ...cookie } of cookiesIn([...headers])) {
    const key = `${path};${cookie.name}`;
    if (cookie.isRemoved) jar.delete(key);
    else jar.set(key, { ...cookie, path });
  }
}

const pathOf = (target: string): string => target.replace(/[?#].*/s, "");

/** Those with longer paths first. @param target without one, all */
export function cookiesFor(jar: CookieJar, target?: string): Cookie[] {
  if (target === undefined) return [...jar.values()];
  const wanted = pathOf(target);
  return [...jar.values()]
    .filter(({ path }) => wanted === path || wanted.startsWith(path.endsWith("/") ? path : `${path}/`))
    .sort((a, b) => b.path.length - a.path.length);
}

export const cookieHeader = (jar: CookieJar, target?: string): string =>
  cookiesFor(jar, target)
    .map(({ name, value }) => `${name}=${value}`)
    .join("; ");

/** The function `login` comes from another copy of this module. */
const BY_TARGET = Symbol.for("cache-sim.cookies");
type CookieOf = (target?: string) => string;

/**
 * Headers whose `cookie` depends on the request, for `headersFor`. To a user's code they are plain headers with all cookies. The
 * function is in the prototype, because `fetch` refuses headers with a symbol.
 */
export function withCookies(headers: Fields, cookieOf: CookieOf): Fields {
  const cookie = cookieOf();
  return Object.assign(Object.create({ [BY_TARGET]: cookieOf }) as Fields, headers, cookie && { cookie });
}

/** The `cookie` of these headers for each target. One that a user has changed goes to all. */
export function cookiesOf(headers: object): CookieOf {
  const cookie = String(Object.entries(headers).find(([name]) => /^cookie$/i.test(name))?.[1] ?? "");
  const cookieOf = Reflect.get(headers, BY_TARGET) as CookieOf | undefined;
  return cookieOf?.() === cookie ? cookieOf : () => cookie;
}

/** With only the cookies whose path fits. */
export function headersFor(headers: Fields, target: string): Record<string, string> {
  const cookie = cookiesOf(headers)(target);
  const others = Object.entries(headers).filter(([name]) => !/^cookie$/i.test(name));
  return { ...Object.fromEntries(others), ...(cookie !== "" && { cookie }) };
}
