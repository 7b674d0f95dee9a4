import { createReadStream, readdirSync, statSync } from "node:fs";
import { basename, dirname, extname, join, relative, resolve } from "node:path";
import { readVerdictTable, VERDICT_TABLE, verdictTableFile } from "../../../engine/check/verdict-table.ts";
import type { RecordedVerdict } from "../../../engine/check/checked-recording.ts";
import type { IsolationLevel } from "../../../engine/check/transactions/isolation-levels.ts";
import { pushTo, sumOf } from "../../../engine/kernel/collections.ts";
import { readTextFile } from "../../../engine/plan/load/load-file.ts";
import { unpack } from "../../../engine/files/unpack.ts";
import { loadedOrThrow, UsageError } from "../../usage-error.ts";
import { tryOr } from "../../../engine/kernel/try-or.ts";

export interface CheckSource {
  readonly file: string;
  readonly expected: RecordedVerdict | null;
  /** Size of the file; 0 for standard input. */
  readonly bytes: number;
  readonly open: () => AsyncIterable<Uint8Array>;
  readonly note?: string;
}

/** File extensions that identify histories in a folder that has no table of expected verdicts. */
const EXTENSIONS: readonly string[] = [".jsonl", ".log", ".edn", ".txt"];
/**
 * The extension of files that count as histories only if the folder has no others, because reports also use
 * it.
 */
const PERHAPS = ".json";

/**
 * Resolves command-line arguments to histories. An argument is a file, a folder, or `-` for standard input. A
 * folder yields the files in its table of expected verdicts if it has one, and otherwise all files that are
 * named like histories.
 *
 * @param level the required isolation level, which selects a column of the table
 */
export function checkSources(
  words: readonly string[],
  stdin: AsyncIterable<Uint8Array>,
  level: IsolationLevel | undefined,
): CheckSource[] {
  if (words.filter((word) => word === "-").length > 1) {
    throw new UsageError("- is the standard input: give it only once");
  }
  return words.flatMap((word): CheckSource[] => {
    if (word === "-")
      return [{ file: "standard input", expected: null, bytes: 0, open: () => unpack(stdin) }];
    if (!isFolder(word)) {
      rejectPartialFile(word);
      return [fileSource(word, null)];
    }
    const table = join(word, VERDICT_TABLE);
    if (statSync(table, { throwIfNoEntry: false }) !== undefined) {
      const text = loadedOrThrow(readTextFile(table, verdictTableFile));
      return loadedOrThrow(readVerdictTable(text, table, level)).map(({ file, expected }) =>
        fileSource(join(word, file), expected),
      );
    }
    const all = readdirSync(word, { recursive: true, encoding: "utf8" }).toSorted();
    const reports = clientReports(word, all);
    if (reports.length > 0) return reports;
    const histories = withoutMachineLogs(withoutCopies(all), all).filter((file) =>
      EXTENSIONS.includes(extensionOf(file)),
    );
    const files = histories.length > 0 ? histories : all.filter((file) => extensionOf(file) === PERHAPS);
    for (const file of files) rejectPartialFile(join(word, file));
    if (files.length > 0) return files.map((file) => fileSource(join(word, file), null));
    throw new UsageError(
      `${word}: no history in this folder: expected ${VERDICT_TABLE}, or files called ${[...EXTENSIONS, PERHAPS].join(", ")}`,
    );
  });
}

function extensionOf(file: string): string {
  return extname(file.replace(/\.gz$/i, "")).toLowerCase();
}

/**
 * Keeps only `history.edn` of each Jepsen run. The other files are copies of that history, or Jepsen's
 * results.
 */
function withoutCopies(files: readonly string[]): readonly string[] {
  const folders = new Set(
    files.filter((file) => basename(file) === "history.edn").map((file) => dirname(file)),
  );
  return files.filter(
    (file) =>
      !folders.has(dirname(file)) || !["history.txt", "jepsen.log", "results.edn"].includes(basename(file)),
  );
}

/** Skips the subfolders of a Jepsen run, which hold node logs and checker output. */
function withoutMachineLogs(files: readonly string[], all: readonly string[]): readonly string[] {
  const present = new Set(all);
  const isRun = (folder: string): boolean =>
    ["history.edn", "jepsen.log"].every((name) => present.has(join(folder, name)));
  const isWithinRun = (folder: string): boolean =>
    folder !== "." && (isRun(dirname(folder)) || isWithinRun(dirname(folder)));
  return files.filter((file) => basename(file) === "history.edn" || !isWithinRun(dirname(file)));
}

/** A file that cannot be accessed gets the size 0. Opening it later reports the reason. */
function fileSource(file: string, expected: RecordedVerdict | null): CheckSource {
  const bytes = tryOr(() => statSync(file).size, 0);
  return { file, expected, bytes, open: () => unpack(createReadStream(file)) };
}

function isFolder(path: string): boolean {
  return tryOr(() => statSync(path).isDirectory(), false);
}

const REPORT = /^(?:(.*)[/\\])?client-\d+[/\\](?:operations|watch)\.json(?:\.gz)?$/;

/**
 * Combines the reports of etcd's tests into one history per test. Those tests store each client's operations
 * and watch events in a separate folder, as in `client-3/operations.json`.
 */
function clientReports(folder: string, files: readonly string[]): CheckSource[] {
  const parts = new Map<string, string[]>();
  for (const file of files) {
    const found = REPORT.exec(file);
    // Skip a compressed file whose original also exists, as after `gzip --keep`.
    if (found === null || (file.endsWith(".gz") && files.includes(file.slice(0, -".gz".length)))) continue;
    const [, parent = ""] = found;
    pushTo(parts, parent, join(folder, file));
  }
  return [...parts].map(([parent, own]): CheckSource => {
    const inOrder = ["operations.json", "watch.json"].flatMap((name) =>
      own.filter((file) => basename(file, ".gz") === name),
    );
    return {
      file: join(folder, parent),
      expected: null,
      bytes: sumOf(own, (file) => statSync(file).size),
      open: () => oneAfterTheOther(inOrder),
      note: "the files of all clients are one history: line numbers refer to the output of `cat client-*/operations.json client-*/watch.json`.",
    };
  });
}

async function* oneAfterTheOther(files: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const file of files) yield* unpack(createReadStream(file));
}

/**
 * Rejects the history of a single client out of several. It would look wrong alone, because other clients
 * wrote the values that it read.
 *
 * @throws UsageError
 */
function rejectPartialFile(file: string): void {
  const client = dirname(resolve(file));
  if (!REPORT.test(join(basename(client), basename(file)))) return;
  const report = dirname(client);
  const count = readdirSync(report).filter((name) => /^client-\d+$/.test(name)).length;
  if (count < 2) return;
  throw new UsageError(
    `${file}: this file has the operations of only one of ${count} clients: check the folder ${relative("", report) || "."}`,
  );
}
