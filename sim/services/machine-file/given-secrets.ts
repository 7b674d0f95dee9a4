/**
 * Collects the secrets in programs' environment variables and in the files that they read, so that output can
 * redact them.
 */
import { statSync } from "node:fs";
import { parse } from "yaml";
import { readEnvFile, readUserText } from "../../engine/files/env-file.ts";
import { type FileOrigin, originsOf } from "./file-origins.ts";
import { planRedactors } from "../../engine/files/output.ts";
import { namedSecrets, withReferences } from "./secret-references.ts";
import { isRandom, isSecret, isSetting } from "../../engine/text/secret-names.ts";
import { findSecrets } from "../../engine/text/secret-patterns.ts";
import { givenSecrets, mapLeaves } from "../../engine/text/secrets.ts";
import { BackendError } from "../backends/backend-error.ts";
import { type Copy, type Data, readCopies } from "../backends/copies.ts";
import { noteRead, readFiles } from "../nodejs/files/inputs.ts";
import type { ServiceMachine } from "./service-machines.ts";
import type { ServiceSystem } from "./service-system.ts";
import { basename, dirname, isOfSimulator, join, relative, resolve } from "../nodejs/host/paths.ts";
import { tryJson } from "../../engine/text/try-json.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import { tryOr } from "../../engine/kernel/try-or.ts";

type Named = readonly [name: string, value: string];

/**
 * Above this size, only env files and ignored data files are scanned, and the latter only for secret names.
 */
const BYTES_MAX = 262_144;
/** No larger file is scanned. */
const DATA_BYTES_MAX = 8 * 1024 * 1024;
const TOKEN_LENGTH_MIN = 16;
/** Secrets with the same name are told apart by up to this many primes, and after that by a number. */
const PRIMES_MAX = 100;

const ofFiles = new Map<string, readonly Named[]>();

export const forgetFileSecrets = (): void => ofFiles.clear();

/**
 * Collects secrets from the files read since the last call. It may spawn git, so do not call it during a run.
 */
export function noteFileSecrets(): void {
  if (readFiles.size === ofFiles.size) return;
  const fresh = [...readFiles].filter((path) => !ofFiles.has(path));
  for (const path of fresh) ofFiles.set(path, []);
  const files = fresh.filter((path) => {
    const found = statSync(path, { throwIfNoEntry: false });
    const bytesMax = ["data", "env"].includes(kindOf(path)) ? DATA_BYTES_MAX : BYTES_MAX;
    return found?.isFile() === true && found.size <= bytesMax && !isOfSimulator(path);
  });
  for (const [path, origin] of originsOf(files)) {
    // Skip a file that cannot be read as text.
    ofFiles.set(path, tryOr<Named[]>(() => secretsIn(path, origin), []).filter(isNoted));
  }
}

/**
 * Collects a system's secrets, and names them so that plans can refer to them. Call it before printing
 * anything about the system.
 *
 * @param file the machine file
 */
export function noteSystemSecrets(
  file: string,
  system: ServiceSystem,
  machines: readonly ServiceMachine[],
): void {
  const root = dirname(resolve(file));
  givenSecrets.keep([
    resolve(file),
    ...Object.keys({ ...system.operations, ...system.invariants, ...system.variants }),
    ...machines.flatMap(({ name, file: program }) => [name, program ?? ""]),
  ]);
  for (const { file: program, folder, settings } of machines) {
    for (const name of [settings, ...(settings.setup ?? []), ...(settings.before ?? [])].flatMap(
      ({ envFile = [] }) => envFile,
    ))
      noteRead(resolve(root, name));
    // Scan `.env` too, since most programs load it themselves, even when they run as real processes.
    if (program !== null) noteRead(join(folder ?? dirname(program), ".env"));
  }
  noteFileSecrets();
  const settings = [
    ...machines.map(({ service, settings: { env } }) => [service, env] as const),
    ...Object.entries(system.variants ?? {}).map(([variant, { env }]) => [variant, env] as const),
    // Scan the machine definitions too, since a backend's settings include its password.
    ...Object.entries(system.machines).map(([name, own]) => [name, scannedPartOf(own)] as const),
  ];
  const named = [
    ...settings.flatMap(([owner, data]) =>
      secretsAmong(data).map(([name, value]): Named => [`${owner}.${name}`, value]),
    ),
    ...[...ofFiles].flatMap(([path, own]) =>
      own.map(([name, value]): Named => [`${relative(root, path)}:${name}`, value]),
    ),
  ];
  namedSecrets.set(file, withUniqueNames(named.filter(isNoted)));
  planRedactors.set(file, withReferences);
}

function withUniqueNames(secrets: readonly Named[]): Map<string, string> {
  const valuesByName = new Map<string, Set<string>>();
  for (const [name, value] of secrets)
    memoized(valuesByName, name.replaceAll(/[[\]]/g, ""), () => new Set()).add(value);
  return new Map(
    [...valuesByName].flatMap(([name, values]) =>
      [...values].map((value, at): Named => [name + (at <= PRIMES_MAX ? "'".repeat(at) : `'${at}`), value]),
    ),
  );
}

function scannedPartOf(machine: ServiceSystem["machines"][string]): unknown {
  if (!("program" in machine)) return machine;
  const { args, before, setup } = machine;
  return (before ?? setup) === undefined ? args : [args, before, setup];
}

/** Makes all later output replace values from the system's copies of databases and files with pseudonyms. */
export async function noteCopiedRows(
  file: string,
  system: ServiceSystem,
  machines: readonly ServiceMachine[],
): Promise<void> {
  if (givenSecrets.areShown) return;
  const copies = Object.values(system.machines).flatMap((machine) => copiesOf(file, machine));
  if (copies.length > 0 || machines.some(({ settings }) => settings.files !== undefined))
    (await import("./private-rows.ts")).notePrivateRows(file, system, machines, copies);
}

function copiesOf(file: string, machine: object): Copy[] {
  try {
    return (["postgres", "mysql", "mongodb", "redis"] as const).flatMap((kind) =>
      readCopies(file, kind, (Reflect.get(machine, kind) as { data?: Data } | undefined)?.data),
    );
  } catch (error) {
    // An unreadable database copy is safe to ignore here: the backend reports it and loads no rows.
    if (error instanceof BackendError) return [];
    throw error;
  }
}

const isNoted = ([, value]: Named): boolean => givenSecrets.add(value) === value && !givenSecrets.areShown;

const foundIn = (text: string): Named[] =>
  findSecrets(text).map(({ name, start, end }) => [name, text.slice(start, end)]);

function secretsAmong(data: unknown, isIgnored = false): Named[] {
  const found: Named[] = [];
  mapLeaves(data, (text, name, secrecy) => {
    if (isSecret(name, text, secrecy) || (isIgnored && name !== "" && !isSetting(name, text)))
      found.push([name, text]);
    found.push(...foundIn(text).map(([, value]): Named => [name, value]));
    return text;
  });
  return found;
}

function kindOf(path: string): "code" | "data" | "env" | "other" {
  const name = basename(path);
  if (/\.[cm]?[jt]sx?$/.test(name)) return "code";
  if (/\.(?:json|ya?ml)$/.test(name)) return "data";
  return /(?:^|[._-])env(?:$|[._-])/.test(name) ? "env" : "other";
}

/** Whether a value is one ASCII word and not a path, unlike the values of manifests and translations. */
const isWord = ([, value]: Named): boolean =>
  /^[!-~]+$/.test(value) && !/^\.{0,2}\/|\.[a-z]\w{1,4}$/.test(value);

const isToken = ([, value]: Named): boolean => value.length >= TOKEN_LENGTH_MIN && isRandom(value);

/** @param isLarge the YAML parser is too slow for a large file, so such YAML is searched as text */
function secretsInData(name: string, text: string, isPrivate: boolean, isLarge: boolean): Named[] {
  const parseYaml = (): unknown => (isLarge ? undefined : parse(text, { logLevel: "silent" }));
  const data = tryJson(text) ?? tryOr(parseYaml, undefined);
  const all = data === undefined || isLarge ? undefined : secretsAmong({ [name]: data }, true);
  if (isPrivate && all !== undefined) return all;
  const named = data === undefined ? foundIn(text) : secretsAmong(data);
  return isPrivate ? named : [...(all ?? []).filter(isToken), ...named].filter(isWord);
}

function secretsIn(path: string, origin: FileOrigin): Named[] {
  const [name, kind] = [basename(path), kindOf(path)];
  const isLarge = statSync(path).size > BYTES_MAX;
  if (kind === "env") return secretsAmong(readEnvFile(path, name), origin !== "tracked");
  if (isLarge && origin === "tracked") return [];
  const text = readUserText(path, name).trim();
  if (kind === "data" && origin === "private") return secretsInData(name, text, true, isLarge);
  // Keep only random-looking values, since code, translations and schemas also mention passwords.
  const random = foundIn(text).filter(([, value]) => isRandom(value));
  if (kind === "data" && origin === "generated")
    return [...random, ...secretsInData(name, text, false, isLarge)];
  if (origin !== "private") return random;
  if (kind === "code") {
    const literals = [...text.matchAll(/(["'`])([^\s"'`]+)\1/g)].map(([, , value = ""]): Named => [
      "",
      value,
    ]);
    return [...random, ...literals.filter(([, value]) => isRandom(value))];
  }
  // The file holds either a single secret, as Docker and Kubernetes mount them, or `name = value` lines.
  return [
    ...random,
    ...secretsAmong({ ...(!text.includes("\n") && { value: text }), ...readEnvFile(path, name) }, true),
  ];
}
