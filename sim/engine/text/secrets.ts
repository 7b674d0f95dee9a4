/**
 * Hides passwords, tokens and cookies in what reports show. A secret is known by its name (`password=...`), by its
 * shape (a JWT), or because the same value was a secret elsewhere.
 */

export const HIDDEN = "[hidden]";

const NAME =
  "(?:pass(?:word|wd|phrase)(?:[_-]?(?:hash|digest|confirm(?:ation)?))?|(?<![a-z])(?:pass|pwd|auth|sid|jwt|otp|cvc|cvv)|" +
  "secret|token|cookie|authorization|credentials?|signature|session[_-]?id|(?:api|access|private|secret|signing|encryption)[_-]?key)";
const SECRET_NAME = new RegExp(`${NAME}$`, "i");
const ASSIGNED = `${NAME}(?:\\\\?["'\`])? ?(?:=>|[:=]) ?(?:\\[ ?)?`;

/** Each has two groups: what stays, and the secret after it. */
const PATTERNS: readonly RegExp[] = [
  new RegExp(`(${ASSIGNED}")((?:[^"\\\\\\n]|\\\\.)+)`, "gi"),
  new RegExp(`(${ASSIGNED}\\\\")((?:[^"\\\\\\n]|\\\\[^"])+)`, "gi"),
  new RegExp(`(${ASSIGNED}')((?:[^'\\\\\\n]|\\\\.|'')+)`, "gi"),
  /\b((?:cookie|authorization): )([^\s"'[][^\r\n"']*)/gi,
  // A small number is a fencing token, and a plain word after a colon is prose.
  new RegExp(`(${NAME}=)(?!(?<=token=)\\d{1,5}\\b|\\$\\d+\\b)([^\\s&;,"'\\\\[?][^\\s&;"'\\\\]*)`, "gi"),
  new RegExp(`(${NAME}: )(?![a-z]{1,11}(?![\\w-])|\\d{1,5}\\b)([^\\s,"'\\\\[{]{4,})`, "gi"),
  /((?:password|otp|cvc|cvv)": ?)(\d+)/gi,
  new RegExp(`(${NAME}"\\r\\n\\r\\n)([^\\r]+)`, "gi"),
  new RegExp(`(<\\w{0,30}${NAME}>)([^<]+)`, "gi"),
  /(:\/\/[^\s:/@"']*:)([^\s/"']+)(?=@)/g,
  /\b((?:Bearer|Basic|AUTH PLAIN|AUTH XOAUTH2) )(?![a-z]{1,14}(?![\w.-]))([\w.~+/=-]{6,})/g,
  /()\b(eyJ[\w-]{8,}\.[\w-]+\.[\w-]*|[sr]k_(?:live|test)_\w+|gh[pousr]_\w{20,}|xox[abp]-[\w-]+)/g,
  /(-----BEGIN [A-Z ]*PRIVATE KEY-----)([^-]+)/g,
];

/** Such a value is hidden only beside its name: the password `postgres` must not take that word out of a report. */
const COMMON = /^(?:.{0,5}|[a-z]{1,11}|\d{1,9})$/is;
/** Known values are looked up by so many first characters. None is shorter. */
const PREFIX_LENGTH = 6;

export const isSecretName = (name: string): boolean => SECRET_NAME.test(name);

export class Secrets {
  // oxlint-disable-next-line no-restricted-properties -- It changes what reports show, and no run.
  private readonly areShown = process.env["CACHE_SIM_SHOW_SECRETS"] === "1";
  /** By prefix, the longest first. */
  private readonly known = new Map<string, string[]>();

  private readonly names: string;

  /**
   * @param data in which secrets are to be noted, such as environment variables
   * @param names of machines and operations. They stay readable, also if a password is the same.
   */
  constructor(data?: unknown, names: readonly string[] = []) {
    this.names = names.join("\n");
    this.hideIn(data);
  }

  /** Notes that a value is secret. Returns what to show in its place. */
  add(value: string): string {
    if (this.areShown) return value;
    if (COMMON.test(value) || value.includes(HIDDEN) || this.names.includes(value)) return HIDDEN;
    const prefix = value.slice(0, PREFIX_LENGTH);
    const others = this.known.get(prefix) ?? [];
    if (!others.includes(value))
      this.known.set(
        prefix,
        [...others, value].sort((a, b) => b.length - a.length),
      );
    return HIDDEN;
  }

  /** Notes the secrets in a text, and returns it without them and without those noted before. */
  hide(text: string): string {
    if (this.areShown || text.length < PREFIX_LENGTH) return text;
    let rest = text;
    for (const pattern of PATTERNS) {
      rest = rest.replace(pattern, (_all, before: string, secret: string) => before + this.add(secret));
    }
    for (let at = 0; this.known.size > 0 && at < rest.length; at++) {
      const found = this.known
        .get(rest.slice(at, at + PREFIX_LENGTH))
        ?.find((each) => rest.startsWith(each, at));
      if (found === undefined) continue;
      rest = rest.slice(0, at) + HIDDEN + rest.slice(at + found.length);
      at += HIDDEN.length - 1;
    }
    return rest;
  }

  /** The same for all texts in arrays and plain objects. Returns a copy. */
  hideIn<T>(data: T, name = ""): T {
    if (typeof data === "string")
      return (isSecretName(name) ? this.addCredential(data, name) : this.hide(data)) as T;
    if (Array.isArray(data)) return data.map((each: unknown) => this.hideIn(each, name)) as T;
    if (typeof data !== "object" || data === null || Object.getPrototypeOf(data) !== Object.prototype)
      return data;
    return Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, this.hideIn(value, key)]),
    ) as T;
  }

  /** Programs pass on the token without its scheme, and one cookie without the others. */
  private addCredential(value: string, name: string): string {
    if (/authorization$/i.test(name)) this.add(value.slice(value.indexOf(" ") + 1));
    if (/cookie$/i.test(name)) {
      const pairs = /^set/i.test(name) ? /^[^=]*=([^;\n]*)/gm : /=([^;]*)/g;
      for (const [, cookie = ""] of value.matchAll(pairs)) this.add(cookie);
    }
    return this.add(value);
  }
}
