/**
 * Parsers for setting values, shared by flags, environment variables and the config file. Each throws a
 * `UsageError` that says what it expected. No message includes text that may be a secret.
 */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { ambiguityOf } from "@phyxius/text";
import { didYouMean } from "../base/names.ts";
import { TIMING_MS_MAX } from "../node/resolve-options.ts";
import { parseFlags } from "../server/notification-flags.ts";
import { UsageError } from "./usage-error.ts";

const PORT_MAX = 65_535;

export function parsePort(text: string): number {
  const port = Number(text);
  if (/^\d+$/.test(text.trim()) && port <= PORT_MAX) return port;
  throw new UsageError(`expected a port from 0 to ${PORT_MAX}, got ${JSON.stringify(text)}`);
}

const UNITS: ReadonlyMap<string, number> = new Map([
  ["", 1],
  ["b", 1],
  ["k", 1000],
  ["m", 1_000_000],
  ["g", 1_000_000_000],
  ...["b", "i", "ib"].flatMap((ending): [string, number][] => [
    [`k${ending}`, 1024],
    [`m${ending}`, 1_048_576],
    [`g${ending}`, 1_073_741_824],
  ]),
]);

/**
 * Parses a size as Redis and Kubernetes do: 1k is 1000 bytes, and 1kb or 1Ki is 1024. Also accepts Helm's
 * 5.36870912e+08.
 */
export function parseBytes(text: string): number {
  const [, count = "", unit = ""] =
    /^((?:\d+(?:_\d{3})*(?:\.\d+)?|\.\d+)(?:e\+?\d+)?)\s*([a-z]*)$/.exec(text.trim().toLowerCase()) ?? [];
  // Here the unit m is megabytes, and 4.096mb is as likely as 2.000mb.
  const ambiguity = ambiguityOf(count + unit.replace("m", "mb"), { anyLastDigit: true });
  if (ambiguity !== null) throw new UsageError(ambiguity);
  const exact = Number(count.replaceAll("_", "")) * (UNITS.get(unit) ?? Number.NaN);
  const bytes = Math.floor(exact);
  // Reject a value such as 0.5: its unit is missing, and rounding it to 0 would remove the limit.
  const isFraction = exact !== bytes && (bytes === 0 || UNITS.get(unit) === 1);
  if (count !== "" && Number.isSafeInteger(bytes) && !isFraction) return bytes;
  throw new UsageError(`expected a size such as 512mb or 2gb, got ${JSON.stringify(text)}`);
}

export function parseCount(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text.trim())) return Number(text);
  throw new UsageError(`expected a whole number above 0, got ${JSON.stringify(text)}`);
}

const MS_PER_UNIT: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

/**
 * Returns a parser for durations of at least `minMs`, such as 300ms or 1.5s. A number without a unit is in
 * milliseconds.
 */
export function durationFrom(minMs: number): (text: string) => number {
  return (text) => {
    const ambiguity = ambiguityOf(text);
    if (ambiguity !== null) throw new UsageError(ambiguity);
    const [, count, unit = "ms"] = /^(\d+(?:\.\d+)?)\s*(ms|s|m|h)?$/.exec(text.trim().toLowerCase()) ?? [];
    // Remove the rounding error of the product, which would make 1.1s a fraction of a millisecond.
    const ms = Number((Number(count) * (MS_PER_UNIT[unit] as number)).toPrecision(15));
    if (Number.isInteger(ms) && ms >= minMs && ms <= TIMING_MS_MAX) return ms;
    throw new UsageError(
      `expected whole milliseconds from ${minMs} to ${TIMING_MS_MAX}, such as 300, 300ms or 2s, got ${JSON.stringify(text)}`,
    );
  };
}

const YES = /^(?:yes|y|true|on|1)$/i;
const NO = /^(?:no|n|false|off|0)$/i;

export function parseYesNo(text: string): "yes" | "no" {
  if (YES.test(text.trim())) return "yes";
  if (NO.test(text.trim())) return "no";
  throw new UsageError(`expected yes or no, got ${JSON.stringify(text)}`);
}

export function oneOf<Word extends string>(words: readonly Word[]): (text: string) => Word {
  return (text) => {
    const word = words.find((each) => each === text.trim().toLowerCase());
    if (word !== undefined) return word;
    throw new UsageError(
      `expected ${words.join(", ")}, got ${JSON.stringify(text)}${didYouMean(text, words)}`,
    );
  };
}

/** Matches the text that YAML, jq, JavaScript and Go templates produce for a missing value. */
const NULL = /^(?:~|null|Null|NULL|undefined|<nil>|<no value>)$/;

/** Rejects an empty value, an unexpanded shell or template placeholder, and text in the wrong encoding. */
function requireValue(text: string): void {
  // A pair of quotes counts as empty too, because `docker --env-file` does not strip quotes.
  if (/^(?:""|''|)$/.test(text.trim()))
    throw new UsageError("the value is empty: give one, or remove the setting");
  if (/^(?:\$\{\w+(?::?[-?].*)?\}|\$\(\w+\)|\[object Object\])$/.test(text.trim())) {
    throw new UsageError("the value is an unexpanded placeholder: the server does not expand variables");
  }
  // Node.js substitutes U+FFFD for invalid bytes in arguments and environment variables.
  if (text.includes("\uFFFD")) throw new UsageError("the value is not UTF-8 text: convert it to UTF-8");
}

/**
 * @param isQuoted whether the value was quoted in the config file, in which case "null" is an ordinary string
 */
export function parseSecret(text: string, isQuoted = false): string {
  requireValue(text);
  if (isQuoted || !NULL.test(text.trim())) return text;
  throw new UsageError("the value is null: give one, or remove the setting");
}

export function parseText(text: string, isQuoted = false): string {
  if (/\p{Cc}/u.test(parseSecret(text, isQuoted))) {
    throw new UsageError("the value has a line break or another control character: remove it");
  }
  return text;
}

export function parseAddress(text: string): string {
  if (text.includes("@")) throw new UsageError("expected an address without a user name or a password");
  return parseText(text.trim());
}

/**
 * Splits an address list. A space separates only after a port, so `cache 7400` is one invalid address rather
 * than two members.
 */
export function parseAddresses(text: string): readonly string[] {
  return text
    .split(/[,;\n]|(?<=:\d+)\s/)
    .filter((part) => part.trim() !== "")
    .map(parseAddress);
}

/**
 * Parses a path and expands `~/`, which no shell does in a config file, in a systemd unit, or after
 * `--journal=`.
 */
export function parsePath(text: string): string {
  // The second pattern is "-----BEGIN" in Base64, as it appears in a Kubernetes Secret.
  if (/-----BEGIN |^LS0tLS1CRUdJTi/.test(text)) {
    throw new UsageError("expected the path of a file, got its content");
  }
  // Use an existing path literally, however odd its name is, because it may hold a write-ahead log.
  if (existsSync(text)) return text;
  const path = parseText(text, text === "~");
  if (/^~(?:[/\\]|$)/.test(path)) return join(homedir(), path.slice(1));
  if (/^(?:~|\$[{(]?\w|%\w+%)/.test(path)) {
    throw new UsageError(`only ~/ is expanded, got ${JSON.stringify(path)}: write the whole path`);
  }
  if (/^(?:yes|no|true|false|on|off)$/i.test(path)) {
    throw new UsageError(`expected a path, got "${path}": give one, or remove the setting`);
  }
  return path;
}

export function parseEventFlags(text: string): string {
  if (parseFlags(text) !== null) return text;
  throw new UsageError(`expected Redis's flags for keyspace events, such as KEA or Ex, got "${text}"`);
}
