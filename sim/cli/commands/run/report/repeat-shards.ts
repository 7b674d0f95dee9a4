/** A shard's report records its command, so that `merge` can say how to repeat a shard that is missing. */
import { spawnSync } from "node:child_process";
import { basename, dirname, join } from "node:path";
import { ownCommand } from "../../../../campaign/report/text/command-line.ts";
import type { Page } from "../../../../campaign/report/text/page.ts";
import { nextLines } from "../../../../campaign/report/text/screen.ts";
import type { CampaignDocument } from "../../../../campaign/search/document/document.ts";
import type { Shards } from "../../../../campaign/search/document/shards.ts";

/** The flags that describe one job's machine and files, rather than the campaign. Each takes a value. */
const JOB_FLAGS = new Set([
  "--shard",
  "--workers",
  "--output",
  "--reports",
  "--folder",
  "--corpus",
  "--baseline",
]);
const COMMANDS_MAX = 8;

/** The arguments of this process that all shards of its campaign share. */
export function sharedArguments(argv: readonly string[]): string[] {
  const words = argv.slice(2).flatMap((word) => word.split(/(?<=^--[\w-]+)=/));
  return words.filter((word, at) => !JOB_FLAGS.has(word) && !JOB_FLAGS.has(words[at - 1] ?? ""));
}

/** Identifies the code that a shard runs, so that `merge` can reject a report of other code. */
export function shardCodeOf(invariantFiles: readonly string[]): CampaignDocument["shardCode"] {
  const { status, stdout } = spawnSync("git", ["rev-parse", "HEAD"], { encoding: "utf8" });
  const invariants = invariantFiles.map((file) => basename(file)).sort();
  return { ...(status === 0 && { commit: stdout.trim() }), invariants };
}

/** The commands that repeat the missing and the interrupted shards. Empty if there are none. */
export function repeatShardLines({ parts, missing }: Shards, page: Page): string[] {
  const [first] = parts;
  if (!first?.document.campaign.shard) return [];
  const { count } = first.document.campaign.shard;
  const shared = first.document.shardArguments;
  const interrupted = parts.flatMap(({ document }) =>
    document.stoppedBy === "signal" ? (document.campaign.shard?.index ?? []) : [],
  );
  const indexes = [...missing, ...interrupted];
  const lines = indexes.slice(0, COMMANDS_MAX).flatMap((index) => {
    const shard = `${index}/${count}`;
    if (shared === undefined)
      return `To repeat shard ${index}, run the campaign's command with --shard ${shard}.`;
    const path = join(dirname(first.file), `shard-${index}-of-${count}`);
    const folder = shared[0] === "hunt" ? ["--folder", path] : [];
    const command = ownCommand(...shared, "--shard", shard, ...folder, "--output", `json=${path}.json`);
    return nextLines(`Repeat shard ${index}, and then merge its report with the others:`, command, page);
  });
  return indexes.length > COMMANDS_MAX
    ? [...lines, "Repeat the other missing shards in the same way."]
    : lines;
}
