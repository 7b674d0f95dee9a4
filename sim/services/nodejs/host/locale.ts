/** Makes `en-US` the default locale of simulated programs, whatever the host's language is. */
import { type Replacement, replaceMethod } from "../replacement.ts";

type Method = (...args: readonly unknown[]) => unknown;

/** @param at the index of the locale argument */
export function withLocale(args: readonly unknown[], at = 0): unknown[] {
  const all = [...args];
  if (all[at] === undefined) all[at] = "en-US";
  return all;
}

/** Replaces a method or constructor with one that passes its arguments through `change` first. */
export const replaceArguments = (
  owner: object,
  name: string,
  change: (args: unknown[]) => unknown[],
): Replacement =>
  replaceMethod<Method>(owner, name, (original) => {
    return new Proxy(original, {
      apply: (target, self, args) => Reflect.apply(target, self, change(args)),
      construct: (target, args, derived) => Reflect.construct(target, change(args), derived) as object,
    });
  });

const replaceLocale = (owner: object, name: string, at = 0): Replacement =>
  replaceArguments(owner, name, (args) => withLocale(args, at));

const CLASSES =
  "Collator DisplayNames DurationFormat ListFormat NumberFormat PluralRules RelativeTimeFormat Segmenter";

/**
 * Whether the host's default locale is English. Reads environment variables, because calling `Intl` would
 * load its data.
 */
function isSureToBeEnglish(): boolean {
  const { LC_ALL, LC_MESSAGES, LANG } = process.env;
  const name = LC_ALL ?? LC_MESSAGES ?? LANG ?? "C";
  return process.platform === "linux" && /^(?:C|POSIX|en_US)(?:\.|$)/.test(name);
}

/** Patches that default the locale to `en-US`. Those for dates are in `time/local-time.ts`. */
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
