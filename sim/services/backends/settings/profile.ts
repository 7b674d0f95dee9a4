/**
 * Describes a database server's version and settings. `record` stores this profile of the real server in its
 * copy, and the simulator reads the profile of its own server with the same queries. Each database has its
 * queries and rules in its `settings.ts`.
 */
import { hashOf } from "../../../engine/files/disk-cache.ts";
import { isRandom, isSecret } from "../../../engine/text/secret-names.ts";

export type Settings = Readonly<Record<string, string>>;

export interface ServerProfile {
  readonly product: "PostgreSQL" | "MariaDB" | "MySQL" | "MongoDB" | "Redis" | "Valkey";
  /** The version number, such as `15.4`. */
  readonly version: string;
  /** The server's settings. A value that may be a credential, a path or a command is replaced by its hash. */
  readonly settings: Settings;
  /** The names of the settings that were changed from their defaults, if the server reports that. */
  readonly changed?: readonly string[] | undefined;
  /** Observed behaviour that has no setting, such as privileges and sort order. */
  readonly traits: Settings;
  /** Whether the server rejected the query for its settings. */
  readonly isRestricted?: boolean;
}

/**
 * Patterns that decide when each recorded setting is applied. A setting that matches none is only reported if
 * it differs.
 */
export interface SettingRules {
  /**
   * Settings passed on the command line, before the data is loaded. Every supported server version must
   * accept them.
   */
  readonly atStart?: RegExp;
  /** Settings to apply to the running server, where possible, after it has loaded the database copy. */
  readonly afterLoad: RegExp;
  /**
   * Settings for addresses, logins, files, logs, replication and tuning. They are neither applied nor
   * compared.
   */
  readonly operational: RegExp;
}

const DIGEST = "digest/";
const NUMBER_OR_SWITCH = /^(?:-?\d+(?:\.\d+)?|on|off|yes|no|true|false|)$/i;
const SENSITIVE_NAME =
  /(?:command|cmd|program|script|(?<!^search_)path|(?<!pro)file(?:name)?|dir(?:ectory)?|librar(?:y|ies)|conninfo|dsn)$|^init_/i;
/**
 * Matches harmless values: words, lists and time zones, but not paths, URLs, command options or shell syntax.
 */
const PLAIN_VALUE =
  /^(?!.*(?:^| )-)[\p{L}\d_ .,:+"$@-]*$|^(?:<[\w:+-]+>)?[+-][\d:]+$|^[A-Z]\w+(?:\/[A-Z][\w+-]+)+$/u;

/** Whether the setting may hold a credential, a path or a command. */
export function isSensitive(name: string, value: string): boolean {
  // A dot marks a custom setting, which can hold anything.
  if (name.includes(".") && (isSecret(name, value) || isRandom(value))) return true;
  if (NUMBER_OR_SWITCH.test(value)) return false;
  return SENSITIVE_NAME.test(name) || !PLAIN_VALUE.test(value);
}

export const isHidden = (value: string): boolean => value.startsWith(DIGEST);

export const isApplied = ({ atStart, afterLoad }: SettingRules, name: string): boolean =>
  atStart?.test(name) === true || afterLoad.test(name);

/** @param rows the name and value of each setting */
export function settingsOf(rules: SettingRules, rows: readonly (readonly string[])[]): Settings {
  const kept = rows.flatMap(([name = "", value = ""]): [string, string][] => {
    const isKnown = isApplied(rules, name);
    if (!isKnown && rules.operational.test(name)) return [];
    const mustHide = isSensitive(name, value) || (!isKnown && (isSecret(name, value) || value.includes(" ")));
    return [[name, mustHide ? DIGEST + hashOf(value).slice(0, 8) : value]];
  });
  return Object.fromEntries(kept.sort(([one], [other]) => (one < other ? -1 : 1)));
}

/** The recorded settings that match a rule and are safe to apply. */
export function applicable(profile: ServerProfile | undefined, rule: RegExp | undefined): Settings {
  return Object.fromEntries(
    Object.entries(profile?.settings ?? {}).filter(
      ([name, value]) => rule?.test(name) === true && !isHidden(value) && !isSensitive(name, value),
    ),
  );
}

/**
 * Builds a regex that matches setting names. @param list names separated by whitespace, with `*` as a
 * wildcard
 */
export function names(list: string): RegExp {
  const patterns = list.trim().replaceAll(".", "\\.").replaceAll("*", "[\\w.-]*").split(/\s+/);
  return new RegExp(`^(?:${patterns.join("|")})$`, "i");
}
