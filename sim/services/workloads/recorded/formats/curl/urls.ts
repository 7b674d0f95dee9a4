/** Expands a `curl` argument into URLs. */
import { unescape } from "node:querystring";
import { absoluteUrl, hasUnknown, isUnknown } from "../recorded-request.ts";
import { NotUnderstood } from "./options.ts";

export interface Address {
  /** An absolute URL without a fragment. */
  readonly url: string;
  /** The `user:password` part of the URL, if any. */
  readonly user: string | undefined;
}

const URLS_MAX = 1000;
/**
 * Matches curl's URL globs, and brackets escaped by browsers. Other brackets (`filter[name]`) are kept,
 * though curl rejects them.
 */
const GLOB = /\\([[\]{}])|\{([^{}]*)\}|\[(?:(\d+)-(\d+)|([a-z])-([a-z]))(?::([1-9]\d*))?\]/gi;

/** Expands `{a,b}` and `[1-3]` as curl does. @throws NotUnderstood */
export function globbed(pattern: string): string[] {
  let [urls, end] = [[""], 0];
  for (const match of pattern.matchAll(GLOB)) {
    const [all, escaped, set, from, to, first = "", last = "", step = "1"] = match;
    if (set?.includes(",") === false)
      throw new NotUnderstood("its URL has a name in braces: put a value or a shell variable there");
    const [low, high] =
      from === undefined ? [first.charCodeAt(0), last.charCodeAt(0)] : [Number(from), Number(to)];
    const length = Math.min(Math.floor((high - low) / Number(step)) + 1, URLS_MAX + 1);
    const itemAt = (_: unknown, at: number): string => {
      const value = low + at * Number(step);
      return from === undefined ? String.fromCharCode(value) : String(value).padStart(from.length, "0");
    };
    const items = escaped === undefined ? (set?.split(",") ?? Array.from({ length }, itemAt)) : [escaped];
    if (items.length === 0 || urls.length * items.length > URLS_MAX)
      throw new NotUnderstood(`the ranges in its URL give no request, or more than ${URLS_MAX}`);
    const before = pattern.slice(end, match.index);
    urls = urls.flatMap((url) => items.map((item) => url + before + item));
    end = match.index + all.length;
  }
  return urls.map((url) => url + pattern.slice(end));
}

/**
 * Parses a URL argument. Unless it is the command's only URL (`isAlone`), a bare word such as `POST` is an
 * error. @throws NotUnderstood
 */
export function addressOf(word: string, isAlone: boolean): Address {
  const [, scheme = "", user, host = "", rest = ""] =
    /^(\w+:\/\/)?(?:([^/?#]*)@)?([^/?#]*)([^#]*)/s.exec(word) ?? [];
  if (rest === "" && hasUnknown(host.replace(/:\d+$/, "")))
    throw new NotUnderstood(
      "its URL or options come from a variable without a known value: set it in the script",
    );
  if (rest.split(/[?&]/).slice(1).some(isUnknown))
    throw new NotUnderstood(
      "its query string comes from a variable without a known value: set it in the script",
    );
  const isHost =
    scheme !== "" || isUnknown(host) || /^localhost$|:\d+$/.test(host) || (host.includes(".") && rest !== "");
  if (!isAlone && !isHost)
    throw new NotUnderstood("it has a word that is neither an option nor a URL: are quotes missing?");
  if (!/^(?:https?|\d+):|^$/i.test(scheme)) throw new NotUnderstood("its URL is not an HTTP or HTTPS URL");
  const url = word === "" ? undefined : absoluteUrl(scheme + host + rest);
  if (url === undefined) throw new NotUnderstood("curl has no valid URL");
  return { url, user: user && unescape(user) };
}
