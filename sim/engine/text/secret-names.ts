/** Decides from the name of a variable, field, column or header whether its value is secret. */

/**
 * Which values under a name are secret: none, those that look random, all but common ones (see `isCommon`),
 * or all.
 */
export const SECRECY = { never: 0, ifRandom: 1, unlessCommon: 2, always: 3 } as const;
export type Secrecy = (typeof SECRECY)[keyof typeof SECRECY];

/** A regular expression that every secret's name matches, used as a fast filter. */
export const SECRET_WORDS =
  "pass|pw|secret|token|key|auth|cookie|credential|signature|sid|session|jwt|otp|cv[cv]|salt|pepper|mnemonic|(?:recovery|backup)[_-]?code";
const HAS_SECRET_WORD = new RegExp(SECRET_WORDS, "i");

const PUBLIC_KEY =
  /(?:idempoten\w+|dedup\w*|cach\w+|primary|foreign|unique|partition|shard|sort|range|routing|object|row|lock|public|socket) ?keys?/g;
/** Matches names of metadata about a secret, which is not secret itself: `token_type`, `PASSWORD_FILE`. */
const ATTRIBUTE =
  /\b(?:type|name|id|at|in|count|length|size|ttl|expiry|expires|file|path|dir|folder|prefix|host|hostname|port|domain|service|user|username|email|provider|scope|algorithm|alg|env|mode|level|format|region|zone|tz|locale|queue|topic|bucket|db|database|schema|table|options|error|message|status|reason)s?$/;
const ADDRESS = /\b(?:ur[il]|dsn|endpoint)s?$/;

/**
 * Rules that are matched against a name's words, in lower case and separated by spaces. The first match wins.
 */
const RULES: readonly (readonly [RegExp, Secrecy])[] = [
  [/(?:session|secret|access ?key) ?id$/, SECRECY.always],
  [ATTRIBUTE, SECRECY.never],
  [
    /pass(?:word|wd|phrase|code)|mnemonic|(?:recovery|backup) ?code|secret(?!ar)|token(?!i[sz])|credential|authorization/,
    SECRECY.always,
  ],
  [/(?:api|access|private|signing|encryption|master) ?key/, SECRECY.always],
  [/\b(?:pass|pwd?|auth|sid|jwt|otp|cv[cv])$|(?:cookies?|signature|requirepass|masterauth)$/, SECRECY.always],
  [/ keys?\b|\bkeys? |\b(?:salt|pepper)$/, SECRECY.unlessCommon],
  [/\b(?:pass|pwd|auth|jwt|otp|cookies?|signature|session)\b|keys?$/, SECRECY.ifRandom],
];

const wordsOf = (name: string): string =>
  name
    .replaceAll(/%5[BD]/gi, " ")
    .replaceAll(/(?<=[a-z\d])(?=[A-Z])/g, " ")
    .toLowerCase()
    .match(/[a-z]+/g)
    ?.join(" ") ?? "";

/** @param outer the secrecy of the object that has this name as a field */
export function secrecyOf(name: string, outer: Secrecy = SECRECY.never): Secrecy {
  if (outer === SECRECY.never && !HAS_SECRET_WORD.test(name)) return outer;
  // MongoDB's object ids are not secret, although they look random and its errors quote them under the
  // secret-sounding name `keyValue`.
  if (name === "$oid" && outer !== SECRECY.always) return SECRECY.never;
  const [least, most] = boundsOf(name);
  return Math.min(Math.max(least, outer), most) as Secrecy;
}

/**
 * Memoizes the lowest and highest secrecy level that a value can have under each field name, because a
 * system's messages repeat the same few names.
 */
const bounds = new Map<string, readonly [least: Secrecy, most: Secrecy]>();
const NAMES_MAX = 1000;

function boundsOf(name: string): readonly [least: Secrecy, most: Secrecy] {
  let found = bounds.get(name);
  if (found !== undefined) return found;
  const words = wordsOf(name).replaceAll(PUBLIC_KEY, "id");
  const own = RULES.find(([rule]) => rule.test(words))?.[1];
  const most = own === SECRECY.never ? own : ADDRESS.test(words) ? SECRECY.ifRandom : SECRECY.always;
  if (bounds.size >= NAMES_MAX) bounds.clear();
  bounds.set(name, (found = [own ?? SECRECY.never, most]));
  return found;
}

export const isSecretName = (name: string): boolean => secrecyOf(name) === SECRECY.always;

/**
 * Values that are not secret even under a secret name: booleans, dates, and small numbers such as fencing
 * tokens or counts.
 */
const NO_SECRET = /^(?:|true|false|null|undefined|\d{1,5}|\d{4}-\d\d-\d\d[T \d:.Z+-]*)$/;
const NUMERIC_SECRET = /(?:password|passwd|otp|cv[cv])$/i;

export function isSecret(name: string, value: string, secrecy = secrecyOf(name)): boolean {
  if (secrecy === SECRECY.never) return false;
  if (NO_SECRET.test(value)) return /^\d+$/.test(value) && NUMERIC_SECRET.test(name);
  if (secrecy === SECRECY.ifRandom) return isRandom(value);
  return secrecy === SECRECY.always || !isCommon(value);
}

/**
 * Whether a value is short, a plain word or a number. Such values also occur in ordinary text, so they are
 * hidden only next to their names.
 */
export function isCommon(value: string): boolean {
  if (value.length <= 5 || /^[\d.,:/-]{0,9}[a-z%]{0,2}$/.test(value)) return true;
  return /^(?:[A-Z]?[a-z]{1,11}|[A-Z]{1,12})$/.test(value) && !/[^aeiouy]{5}/i.test(value);
}

const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi;

/**
 * Whether part of a value looks randomly generated. UUIDs do not count, because most are ids that a report
 * needs to show.
 */
export function isRandom(value: string): boolean {
  return (value.replaceAll(UUID, "").match(/[A-Za-z\d]{8,}/g) ?? []).some(
    (run) => (/\d/.test(run) && /[A-Za-z]/.test(run)) || /(?:[a-z]{1,2}[A-Z]{1,3}){4}/.test(run),
  );
}

/**
 * Matches a version, an IP address, a duration, a path, or a URL without credentials on a host without a
 * domain.
 */
const SETTING =
  /^(?:v?\d+(?:\.\d+)+(?::\d+)?|\d{1,9} ?[a-z]{1,7}|\.{0,2}\/\S*|(?:\w+:\/\/)?(?:[\w-]+|[\d.]+):\d+[\w/-]*|\w+:\/\/[\w-]+[\w/-]*)$/;

/**
 * Whether a value is clearly ordinary configuration, such as a port. In a git-ignored file, every other value
 * is treated as secret.
 */
export function isSetting(name: string, value: string): boolean {
  if (isSecret(name, value)) return false;
  if (name === "TZ" || isCommon(value) || NO_SECRET.test(value)) return true;
  return !isRandom(value) && (SETTING.test(value) || (ATTRIBUTE.test(wordsOf(name)) && !/:\/\//.test(value)));
}
