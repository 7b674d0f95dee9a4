/** Asks git which lines of the cache have changed. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

export interface Change {
  /** The commit that the working tree is compared with, or null if git knows none. */
  readonly commit: string | null;
  /** The changed lines of each source file, counted from 1. A deletion counts as the lines on both sides. */
  readonly lines: ReadonlyMap<string, readonly number[]>;
}

const SOURCES = [":(glob)src/**/*.ts", ":(glob)packages/*/src/**/*.ts"];

/** @throws RangeError if `since` names no commit */
export function changeSince(since: string | undefined, root = "."): Change {
  function git(...args: string[]): string | null {
    const options = { cwd: root, encoding: "utf8", maxBuffer: Infinity } as const;
    const { status, stdout } = spawnSync("git", ["-c", "core.quotePath=false", ...args], options);
    return status === 0 ? stdout.trimEnd() : null;
  }
  const commitOf = (name: string): string | null =>
    git("rev-parse", "--verify", "--end-of-options", `${name}^{commit}`);
  function mergeBase(): string | null {
    // With both branches, git returns the later of the two merge bases.
    const mains = ["main", "origin/main"].flatMap((name) => commitOf(name) ?? []);
    return git("merge-base", "HEAD", ...mains) ?? commitOf("HEAD");
  }

  const commit = since === undefined ? mergeBase() : commitOf(since);
  if (commit === null && since !== undefined)
    throw new RangeError(`git knows no commit "${since}": fetch it, or give another with --since`);
  if (commit === null) return { commit, lines: new Map() };
  const plain = ["--no-color", "--no-ext-diff", "--no-prefix", "--relative", "--inter-hunk-context=0"];
  const diff = git("diff", "--unified=0", "--find-renames", ...plain, commit, "--", ...SOURCES);
  if (diff === null) throw new Error(`git could not compare the sources with ${commit}`);
  const lines = changedLines(diff);
  const untracked = git("ls-files", "--others", "--exclude-standard", "--", ...SOURCES) ?? "";
  for (const file of untracked.split("\n").filter(Boolean))
    lines.set(file, range(1, readFileSync(join(root, file), "utf8").split("\n").length));
  return { commit, lines };
}

function changedLines(diff: string): Map<string, number[]> {
  const lines = new Map<string, number[]>();
  for (const part of diff.split(/^diff --git /m)) {
    const file = /^\+\+\+ (.*?)\t?$/m.exec(part)?.[1];
    if (file === undefined || file === "/dev/null") continue;
    const hunks = [...part.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm)];
    lines.set(
      file,
      hunks.flatMap(([, first, count = "1"]) => range(Number(first), Number(count) || 2)),
    );
  }
  return lines;
}

const range = (first: number, count: number): number[] =>
  Array.from({ length: count }, (_, at) => first + at);
