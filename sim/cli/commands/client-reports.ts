/** The tests of etcd report what each client did, and what it watched, in a folder of its own: `client-3/operations.json`. */
import { createReadStream, readdirSync, statSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { unpack } from "../../engine/files/unpack.ts";
import { UsageError } from "../usage-error.ts";
import type { CheckSource } from "./check-sources.ts";

const REPORT = /^(?:(.*)[/\\])?client-\d+[/\\](?:operations|watch)\.json(?:\.gz)?$/;

/** One history for each folder with the folders of clients. */
export function clientReports(folder: string, files: readonly string[]): CheckSource[] {
  const parts = new Map<string, string[]>();
  for (const file of files) {
    const found = REPORT.exec(file);
    // `gzip --keep` leaves both.
    if (found === null || (file.endsWith(".gz") && files.includes(file.slice(0, -".gz".length)))) continue;
    const [, parent = ""] = found;
    const own = parts.get(parent) ?? [];
    own.push(join(folder, file));
    parts.set(parent, own);
  }
  return [...parts].map(([parent, own]): CheckSource => {
    const inOrder = ["operations.json", "watch.json"].flatMap((name) =>
      own.filter((file) => basename(file, ".gz") === name),
    );
    return {
      file: join(folder, parent),
      expected: null,
      bytes: own.reduce((sum, file) => sum + statSync(file).size, 0),
      open: () => oneAfterTheOther(inOrder),
      note: "the files of all clients are one history: its lines count as in `cat client-*/operations.json client-*/watch.json`.",
    };
  });
}

async function* oneAfterTheOther(files: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const file of files) yield* unpack(createReadStream(file));
}

/**
 * Others wrote what one client read, so that its part alone would look wrong.
 *
 * @throws UsageError for the file of one client of several
 */
export function refusePart(file: string): void {
  const client = dirname(resolve(file));
  if (!REPORT.test(join(basename(client), basename(file)))) return;
  const report = dirname(client);
  const count = readdirSync(report).filter((name) => /^client-\d+$/.test(name)).length;
  if (count < 2) return;
  throw new UsageError([
    `${file}: it has what one client of ${count} did: check the folder ${relative("", report) || "."}`,
  ]);
}
