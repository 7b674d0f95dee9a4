import { dirname } from "node:path";
import { overridesOf, type ScenarioOverrides } from "../../../engine/registry/job.ts";
import type { ReleasePaths } from "../../../engine/contract/release.ts";
import { type Subject, subjectName } from "../../../engine/contract/subject.ts";
import { containerFlag } from "../../../engine/files/container.ts";

/**
 * Quotes a command so that it can be pasted into sh, PowerShell or cmd.exe. It may be printed in CI and then
 * run on a laptop.
 */
export function commandLine(words: readonly string[]): string {
  return words.map(shellQuoted).join(" ");
}

/** A `cache-sim` command. Inside a container, it has the flag that starts one. */
export function ownCommand(...words: readonly string[]): string {
  return commandLine(["npx", "cache-sim", ...words, ...containerFlag()]);
}

function shellQuoted(word: string): string {
  // PowerShell reads a comma as a list, and a leading @ as a variable. zsh reads a leading = as the path of a
  // command.
  if (/^(?![@=])[\w@%+=:./-]+$/.test(word)) return word;
  // Double quotes work in all three shells, unless the word contains a character that is special inside them.
  if (!/["$`!\p{C}\p{Zl}\p{Zp}“”„]|\\(?:\\|$)/u.test(word)) return `"${word}"`;
  // No quoting works in every shell for this word, so use PowerShell's on Windows.
  if (globalThis.process?.platform === "win32" && !/\p{C}/u.test(word))
    return `'${word.replaceAll(/['‘’‚‛]/g, "$&$&")}'`;
  // Control characters cannot be printed, so write them as escapes inside $'...'.
  if (/[\p{C}\p{Zl}\p{Zp}]/u.test(word)) {
    const escaped = word.replaceAll(/[\\'\p{C}\p{Zl}\p{Zp}]/gu, (character) =>
      character === "\\" || character === "'"
        ? `\\${character}`
        : [...new TextEncoder().encode(character)]
            .map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`)
            .join(""),
    );
    return `$'${escaped}'`;
  }
  return `'${word.replaceAll("'", "'\\''")}'`;
}

export function replayCommand(
  file: string,
  subject: Subject,
  seed: number,
  flags: readonly string[] = [],
): string {
  return ownCommand("replay", file, ...subjectFlags(subject), "--seed", String(seed), ...flags);
}

/** The command-line flags that select the tested policy, or system and variant. */
export function subjectFlags({ policy, system }: Subject): string[] {
  if (system === undefined) return ["--policy", policy];
  return ["--system", system, ...(policy === system ? [] : ["--variant", subjectName(policy)])];
}

/** The `--release` flags for a run in which some machines used another release. */
export function releaseFlags(releases: ReleasePaths | undefined): string[] {
  return Object.entries(releases ?? {}).flatMap(([name, path]) => ["--release", `${name}=${path}`]);
}

interface SeedWords extends ScenarioOverrides {
  readonly system?: string | undefined;
  readonly policy?: string | undefined;
  readonly seed?: number | undefined;
  readonly invariant?: string | undefined;
  readonly under?: string | undefined;
  readonly release?: readonly (readonly [name: string, path: string])[] | undefined;
}

/** The `--under` flag for a study's condition, if there is one. */
export function underFlag(condition: string | undefined): string[] {
  return condition === undefined ? [] : ["--under", condition];
}

export function overrideFlags(overrides: ScenarioOverrides): string[] {
  return Object.entries(overridesOf(overrides)).flatMap(([name, value]) => [`--${name}`, value]);
}

/** The command line that replays a plan or trace file, or a scenario with a policy and a seed. */
export function replayLine(source: string, words: SeedWords): string {
  const { system, policy, seed, invariant, under, release = [] } = words;
  const flags = [
    ...releaseFlags(Object.fromEntries(release)),
    ...(invariant === undefined ? [] : ["--invariant", invariant]),
  ];
  const subject = policy === undefined ? [] : subjectFlags({ policy, system });
  const run =
    seed === undefined
      ? []
      : [...subject, "--seed", String(seed), ...underFlag(under), ...overrideFlags(words)];
  return ownCommand("replay", source, ...run, ...flags);
}

/**
 * The command that verifies the finding with this id, or all findings. @param plan any finding's saved plan
 * file
 */
export function verifyCommand(plan: string, id?: string): string {
  const reports = dirname(dirname(plan));
  const flags = reports === "reports" ? [] : ["--reports", reports];
  return ownCommand("verify", ...(id === undefined ? [] : [id]), ...flags);
}
