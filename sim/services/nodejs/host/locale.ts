/** A program that names no locale gets that of a Linux server, whatever the language of this computer is. */
import { type Replacement, replaceMethod } from "../replacement.ts";

type Method = (...args: readonly unknown[]) => unknown;

/** @param at where the locale is among the arguments */
export function withLocale(args: readonly unknown[], at = 0): unknown[] {
  const all = [...args];
  if (all[at] === undefined) all[at] = "en-US";
  return all;
}

const replaceLocale = (owner: object, name: string, at = 0): Replacement =>
  replaceMethod<Method>(owner, name, (original) => {
    return new Proxy(original, {
      apply: (target, self, args) => Reflect.apply(target, self, withLocale(args, at)),
      construct: (target, args, derived) =>
        Reflect.construct(target, withLocale(args, at), derived) as object,
    });
  });

const CLASSES =
  "Collator DisplayNames DurationFormat ListFormat NumberFormat PluralRules RelativeTimeFormat Segmenter";

/** Asking ICU would load its data. On Linux it goes by these variables. */
function isSureToBeEnglish(): boolean {
  const { LC_ALL, LC_MESSAGES, LANG } = process.env;
  const name = LC_ALL ?? LC_MESSAGES ?? LANG ?? "C";
  return process.platform === "linux" && /^(?:C|POSIX|en_US)(?:\.|$)/.test(name);
}

/** `time/local-time.ts` has those of dates. */
export const localeReplacements: readonly Replacement[] = isSureToBeEnglish()
  ? []
  : [
      ...CLASSES.split(" ").flatMap((name) => (name in Intl ? replaceLocale(Intl, name) : [])),
      replaceLocale(Number.prototype, "toLocaleString"),
      replaceLocale(BigInt.prototype, "toLocaleString"),
      replaceLocale(String.prototype, "toLocaleLowerCase"),
      replaceLocale(String.prototype, "toLocaleUpperCase"),
      replaceLocale(String.prototype, "localeCompare", 1),
    ];
