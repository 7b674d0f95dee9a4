/** `npm run bench -- embedded [CHECKOUT...]` compares one embedded node with keyv and bentocache. */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { figures, row } from "./measure.ts";

const CACHES = "test/clients/caches";
const PACKAGE = "dist/bench/phyxius-cache";
const ROUND_COUNT = 3;
/** From 1,024 records on, the store packs them, which saves memory and costs time. */
const KEY_COUNTS = [1000, 30_000];
const MEASURES = [
  ["importMs", "Import", "ms"],
  ["setUs", "Set", "µs"],
  ["hitUs", "Hit", "µs"],
  ["coldSetUs", "Set, while V8 still compiles", "µs"],
  ["coldHitUs", "Hit, while V8 still compiles", "µs"],
] as const;

type Round = Record<(typeof MEASURES)[number][0], number>;

const entryOf = (folder: string): string => pathToFileURL(join(folder, "dist/bundle/index.js")).href;

/** @param checkouts other built checkouts of this project, which are measured too */
export async function embeddedFigures(
  print: (line?: string) => void,
  checkouts: readonly string[],
): Promise<void> {
  if (!existsSync(join(CACHES, "node_modules")))
    execFileSync("npm", ["ci", "--ignore-scripts"], { cwd: CACHES, stdio: "inherit" });
  const { writeCachePackage } = (await import(pathToFileURL("build/cache-package.js").href)) as {
    writeCachePackage: (folder: string) => Promise<void>;
  };
  await writeCachePackage(PACKAGE);

  const entries = {
    "phyxius-cache": entryOf(PACKAGE),
    bentocache: "bentocache",
    keyv: "keyv",
    ...Object.fromEntries(checkouts.map((folder) => [folder, entryOf(folder)])),
  };
  for (const keyCount of KEY_COUNTS) compare(print, entries, keyCount);
}

function compare(print: (line?: string) => void, entries: Record<string, string>, keyCount: number): void {
  const caches = Object.entries(entries).map(([name, entry]) => ({ name, entry, rounds: [] as Round[] }));
  for (let round = 0; round < ROUND_COUNT; round++) {
    for (const { entry, rounds } of caches) {
      const output = execFileSync(process.execPath, [join(CACHES, "measure.mjs"), entry, `${keyCount}`], {
        encoding: "utf8",
      });
      rounds.push(JSON.parse(output) as Round);
    }
  }

  print(
    `CPU time on one node with ${keyCount} keys: the median and range of ${ROUND_COUNT} interleaved processes`,
  );
  for (const [measure, title, unit] of MEASURES) {
    print(title);
    for (const { name, rounds } of caches)
      print(row(`  ${name}`, figures(rounds.map((round) => round[measure])), unit, 1));
  }
}
