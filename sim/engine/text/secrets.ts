/**
 * Hides passwords, tokens and cookies. Secrets are recognized by their names and shapes, and their values are
 * then hidden wherever they occur. `sim/engine/files/output.ts` applies this to all text that leaves the
 * process.
 */
import { isCommon, isRandom, isSecret, SECRECY, type Secrecy, secrecyOf } from "./secret-names.ts";
import { findSecrets, type Span } from "./secret-patterns.ts";
import { type Occurrence, SecretSearch } from "./secret-search.ts";

export const HIDDEN = "[hidden]";

export class Secrets {
  // oxlint-disable-next-line no-restricted-properties -- It changes what reports show, and no run.
  readonly areShown = process.env["CACHE_SIM_SHOW_SECRETS"] === "1";
  /** Another set of secrets whose values are hidden too. */
  base: Secrets | undefined;
  readonly values = new Set<string>();
  /**
   * For each file that defines simulated machines, a function that replaces values from the rows of its
   * copied databases with pseudonyms.
   */
  readonly pseudonymizers = new Map<string, (text: string) => string>();
  private readonly names = new Set<string>();
  private search = new SecretSearch();
  /** Values not yet added to the search index, which is built lazily because most runs never search. */
  private unsearched: string[] = [];

  /**
   * @param data scanned for secrets, such as environment variables
   * @param names see {@link keep}
   */
  constructor(data?: unknown, names: readonly string[] = []) {
    this.keep(names);
    this.note(data);
  }

  /** Whether any secret or name has been registered. If not, output needs no filtering. */
  get isUsed(): boolean {
    return !this.areShown && (this.values.size + this.names.size > 0 || this.base?.isUsed === true);
  }

  /**
   * Registers names of machines, operations and files that must stay readable, even if a password is the
   * same.
   */
  keep(names: readonly string[]): void {
    for (const name of names) this.names.add(name);
  }

  /**
   * Registers a secret value. Returns the value if later output can be searched for it. Returns `[hidden]` if
   * it is too common for that.
   */
  add(value: string): string {
    if (this.areShown) return value;
    if (isCommon(value) || value.includes("[hid")) return HIDDEN;
    if (this.values.has(value)) return value;
    if (this.isKept(value)) return HIDDEN;
    this.values.add(value);
    this.unsearched.push(value);
    for (const part of partsOf(value)) this.add(part);
    return value;
  }

  /** Notes the secrets in a text, or in arrays and plain objects. */
  note(data: unknown): void {
    if (!this.areShown) mapLeaves(data, (text, name, secrecy) => void this.learn(text, name, secrecy));
  }

  /** Registers the secrets found in a text, and returns the text with all known secrets hidden. */
  hide(text: string): string {
    return this.hideIn(text);
  }

  /** Like `hide`, for all strings in arrays and plain objects. Returns a copy. */
  hideIn<T>(data: T): T {
    if (this.areShown) return data;
    return mapLeaves(data, (text, name, secrecy) =>
      this.hideKnown(hidden(text, this.learn(text, name, secrecy))),
    );
  }

  /**
   * Hides only the values noted before. It does not look for secret names, so the text's syntax stays intact.
   */
  hideKnown(text: string): string {
    const shown = hidden(text, this.find(text));
    return shown === text ? this.withPseudonyms(text) : this.hideKnown(shown);
  }

  private withPseudonyms(text: string): string {
    let shown = text;
    for (const pseudonymize of this.pseudonymizers.values()) shown = pseudonymize(shown);
    return this.base?.withPseudonyms(shown) ?? shown;
  }

  find(text: string): Occurrence[] {
    for (const value of this.unsearched.splice(0)) this.search.add(value);
    const found = this.search.find(text).filter(({ value }) => !this.isKept(value));
    return this.base === undefined ? found : found.concat(this.base.find(text));
  }

  forget(): void {
    this.values.clear();
    this.search = new SecretSearch();
    this.unsearched = [];
  }

  /** Forgets the kept names and the pseudonymizers as well as the values. */
  forgetAll(): void {
    this.forget();
    this.names.clear();
    this.pseudonymizers.clear();
  }

  private isKept(value: string): boolean {
    for (const name of this.names) if (name.includes(value)) return true;
    return this.base?.isKept(value) === true;
  }

  /**
   * Registers the secrets that can be recognized in a text by their name or shape, and returns their
   * positions.
   */
  private learn(text: string, name: string, secrecy: Secrecy): readonly Span[] {
    const isWhole = isSecret(name, text, secrecy);
    const named = findSecrets(text);
    if (isWhole) named.push({ name, start: 0, end: text.length });
    if (named.length === 0) return named;
    for (const span of named) {
      const value = text.slice(span.start, span.end);
      this.add(value);
      // Also register the token without its scheme (such as `Bearer`), and each cookie separately, because
      // programs pass them on in that form.
      if (/authorization$/i.test(span.name)) this.add(value.slice(value.indexOf(" ") + 1));
      if (!/cookie$/i.test(span.name)) continue;
      const pairs = /^set/i.test(span.name) ? /^[^=]*=([^;\n]*)/gm : /=([^;]*)/g;
      for (const [, cookie = ""] of value.matchAll(pairs)) this.add(cookie);
    }
    return named.filter(({ start }) => !text.startsWith(HIDDEN, start));
  }
}

/** Creates a set for the text that a policy prints, since a policy shares this process's environment. */
export function environmentSecrets(): Secrets {
  // oxlint-disable-next-line no-restricted-properties -- It changes what reports show, and no run.
  return new Secrets({ ...process.env });
}

/** The secrets in the environment variables and files that this thread's programs are given. */
export const givenSecrets = new Secrets();
/** The given secrets, plus those discovered during runs. */
export const knownSecrets = new Secrets();
knownSecrets.base = givenSecrets;

/**
 * Hides the secrets in an error and its causes. It modifies the error in place, so that its class is
 * preserved.
 */
export function withoutSecretsInError<T>(error: T): T {
  if (!(error instanceof Error) || !knownSecrets.isUsed) return error;
  for (const field of ["message", "stack"] as const) {
    const value = knownSecrets.hide(error[field] ?? "");
    if (value !== error[field])
      Reflect.defineProperty(error, field, { value, writable: true, configurable: true });
  }
  if (error.cause !== error) withoutSecretsInError(error.cause);
  return error;
}

/**
 * Extracts the secrets inside a value: keys in a list or a URL, and the password of HTTP Basic credentials.
 */
function partsOf(value: string): string[] {
  const parts = value.split(/[\s,;:/@?&="]+/).filter((part) => part !== value && isRandom(part));
  if (!/^(?:[A-Za-z\d+/]{4})+(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/.test(value)) return parts;
  return [...parts, ...(/^[ -9;-~]*:([ -~]+)$/.exec(atob(value))?.slice(1) ?? [])];
}

// oxlint-disable-next-line no-control-regex
export const LAYOUT = /\n|\x1b\[[\d;]*m/g;

/**
 * Replaces each span with `[hidden]`. Keeps line breaks and colours, the surrounding quotes and escapes, and
 * a trailing ellipsis.
 */
function hidden(text: string, spans: readonly Span[]): string {
  let [shown, done] = ["", 0];
  for (const span of spans.toSorted((a, b) => a.start - b.start)) {
    let [start, end] = [Math.max(span.start, done), span.end];
    while (start < end && text[start] === '"') start++;
    while (end > start && /["\\…]/.test(text[end - 1] ?? "")) end--;
    if (end <= start) continue;
    const isNew = start > done || done === 0;
    const before = text.slice(done, start);
    // If an odd number of backslashes precedes the span, it starts inside an escape, so drop the last
    // backslash.
    shown += before.endsWith("\\") ? before.replace(/(?<!\\)((?:\\\\)*)\\$/, "$1") : before;
    shown += (isNew ? HIDDEN : "") + (text.slice(start, end).match(LAYOUT) ?? []).join("");
    done = end;
  }
  return shown + text.slice(done);
}

/**
 * Numbers of at least this size may be secrets wherever they appear. Smaller numbers are hidden only in a
 * field with a name such as `password`.
 */
const NUMBER_MIN = 1e9;

/**
 * Copies data, passing each string, key and large number through `change`. A result of undefined keeps the
 * original.
 */
export function mapLeaves<T>(
  data: T,
  change: (text: string, name: string, secrecy: Secrecy) => string | undefined,
  name = "",
  secrecy: Secrecy = SECRECY.never,
): T {
  if (typeof data === "string") return (change(data, name, secrecy) ?? data) as T;
  if (typeof data === "number" && (data >= NUMBER_MIN || /^(?:password|otp|cv[cv])$/i.test(name))) {
    const text = String(data);
    return (
      (change(text, name, data >= NUMBER_MIN ? SECRECY.never : secrecy) ?? text) === text ? data : HIDDEN
    ) as T;
  }
  if (Array.isArray(data)) return data.map((each: unknown) => mapLeaves(each, change, name, secrecy)) as T;
  if (typeof data !== "object" || data === null || Object.getPrototypeOf(data) !== Object.prototype)
    return data;
  const copy: Record<string, unknown> = {};
  for (const key of Object.keys(data)) {
    const shown = /^[A-Za-z]{0,11}$/.test(key) ? key : (change(key, "", SECRECY.never) ?? key);
    const value = mapLeaves((data as typeof copy)[key], change, key, secrecyOf(key, secrecy));
    if (shown !== "__proto__") copy[shown] = value;
    else Object.defineProperty(copy, shown, { value, writable: true, enumerable: true, configurable: true });
  }
  return copy as T;
}
