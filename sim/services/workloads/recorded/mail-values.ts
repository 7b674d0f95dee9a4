/** Extracts the values in an email that later requests can use, as in `{{forgot.mail.token}}`. */
import { Parser } from "htmlparser2";
import type { Mail } from "../../backends/store-access.ts";
import { namedSegments } from "./response-parts.ts";

/** Matches a URL, excluding trailing sentence punctuation. */
const ADDRESS = /\b[a-z][a-z\d+.-]*:\/\/[^\s<>"]*[^\s<>".,;:!?)\]]/gi;

/**
 * Returns the query parameters of the email's URLs, and their path segments, each named after the preceding
 * word. By default, `code` is the first number or upper-case word with a digit, and `token` is the longest
 * word of 16 or more characters.
 */
export function valuesInMail({
  subject,
  text,
  html,
}: Pick<Mail, "subject" | "text" | "html">): Record<string, string> {
  const addresses: string[] = [];
  let [shown, isHidden] = [`${text}\n`, false];
  new Parser({
    onopentag(tag, { href }) {
      isHidden = tag === "style" || tag === "script";
      if (tag === "a" && href !== undefined) addresses.push(href);
      shown += " ";
    },
    onclosetag() {
      isHidden = false;
      shown += " ";
    },
    ontext: (piece) => void (shown += isHidden ? "" : piece),
  }).end(html);
  addresses.push(...(shown.match(ADDRESS) ?? []));
  const named = addresses
    .filter((address) => URL.canParse(address))
    .flatMap((address) => {
      const { pathname, searchParams, hash } = new URL(address);
      // A single-page application has its route after the `#`, so parse that too.
      const [route = "", query = route] = hash.slice(1).split("?");
      return [
        ...searchParams,
        ...new URLSearchParams(query),
        ...namedSegments(pathname),
        ...namedSegments(route),
      ];
    })
    .filter(([, value]) => value !== "");
  const prose = `${shown.replaceAll(ADDRESS, " ").replaceAll(/\S+@\S+/g, " ")} ${subject}`;
  const codes: readonly string[] = prose.match(/(?<![\w-])(?=[A-Z]*\d)[A-Z\d]{4,10}(?![\w-])/g) ?? [];
  // Prefer longer codes, since a four-digit number may be a year.
  const code = codes.find(({ length }) => length > 4) ?? codes[0];
  const words = [...named.map(([, value]) => value), ...(prose.match(/[\w-][\w.-]*[\w-]/g) ?? [])];
  const [token] = words.filter((word) => /^[\w.-]{16,}$/.test(word)).sort((a, b) => b.length - a.length);
  return {
    ...(code !== undefined && { code }),
    ...(token !== undefined && { token }),
    ...Object.fromEntries(named.toReversed()),
  };
}
