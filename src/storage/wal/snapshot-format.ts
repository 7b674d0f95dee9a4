/**
 * A snapshot as text: a line of JSON for each value, between a first line that says what the file is and a last one that
 * says how many there are. Each line begins with its own checksum, so that whatever was changed, cut off or left out is
 * noticed before anything is believed.
 */
import { InvalidArgumentError } from "../../base/errors.ts";
import type { Tags } from "../store/stored-value.ts";
import { checksumOf } from "../../wire/checksum.ts";
import { DiskError } from "./disk.ts";
import type { SnapshotFiles } from "./snapshot-file.ts";

/** One value. */
export interface SnapshotEntry {
  readonly key: string;
  readonly namespace?: string | undefined;
  /** The name of that of the namespace (see `generations.ts`); none for the first one. */
  readonly generation?: string | undefined;
  /** As it was encoded when it was set. */
  readonly value: string;
  /** When its time is over, the time in which it is stale included: wall time in milliseconds. */
  readonly untilMs: number;
  readonly staleMs?: number | undefined;
  /** With the name of the generation of each; a list of tags stands for first ones. */
  readonly tags?: Tags | readonly string[] | undefined;
}

const FORMAT = "cache-sim snapshot";
const VERSION = 1;
const CHECKSUM_DIGITS = 8;
const LINE_FEED = 10;

/** Where snapshots are, and how much of one is written or read at a time. */
export interface SnapshotPlace {
  readonly files: SnapshotFiles;
  readonly bytesPerPart: number;
}

/**
 * Writes the file whole or not at all: see `SnapshotFiles`.
 *
 * @param header further fields for the first line, which readers of the values ignore
 * @returns how many values there are
 */
export async function writeSnapshot(
  { files, bytesPerPart }: SnapshotPlace,
  path: string,
  suffix: string,
  entries: AsyncIterable<SnapshotEntry>,
  header: object = {},
): Promise<number> {
  let count = 0;

  async function* parts(): AsyncGenerator<string> {
    let part = lineOf({ format: FORMAT, version: VERSION, ...header });
    for await (const entry of entries) {
      part += lineOf(entry);
      count++;
      if (part.length < bytesPerPart) continue;
      yield part;
      part = "";
    }
    yield part + lineOf({ values: count });
  }

  await files.write(path, suffix, parts());
  return count;
}

/**
 * Goes through the values of the file, some at a time. Whoever wants to rely on them goes through all first.
 *
 * @throws InvalidArgumentError that says what is wrong with the file, and DiskError
 */
export async function* readSnapshot(
  { files, bytesPerPart }: SnapshotPlace,
  path: string,
): AsyncGenerator<readonly SnapshotEntry[]> {
  let line = 0;
  let count = 0;
  let isWhole = false;
  for await (const texts of linesOf(files.read(path, bytesPerPart))) {
    const entries: SnapshotEntry[] = [];
    for (const text of texts) {
      line++;
      const value: Content | undefined = isWhole ? undefined : contentOf(text);
      if (line === 1) requireFormat(path, value);
      else if (value === undefined) throw refusal(path, `line ${line} is damaged`);
      else if ("values" in value) {
        isWhole = value["values"] === count;
        if (!isWhole) throw refusal(path, `${count} of its ${String(value["values"])} values are there`);
      } else {
        count++;
        entries.push(value as unknown as SnapshotEntry);
      }
    }
    yield entries;
  }
  if (line === 0) throw refusal(path, "it is empty");
  if (!isWhole) throw refusal(path, `it was cut off after ${count} values`);
}

/** The fields of the first line. Undefined if the file cannot be read, or if that line is damaged. */
export async function readSnapshotHeader(
  { files, bytesPerPart }: SnapshotPlace,
  path: string,
): Promise<Content | undefined> {
  try {
    for await (const [first = ""] of linesOf(files.read(path, bytesPerPart))) return contentOf(first);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
  return undefined;
}

type Content = Readonly<Record<string, unknown>>;

export function lineOf(content: object): string {
  const text = JSON.stringify(content);
  return `${checksumText(text)} ${text}\n`;
}

function checksumText(text: string): string {
  const bytes = Buffer.from(text);
  return checksumOf(bytes, 0, bytes.length).toString(16).padStart(CHECKSUM_DIGITS, "0");
}

/** What the line says; undefined if it is not as it was written. */
function contentOf(line: string): Content | undefined {
  const text = line.slice(CHECKSUM_DIGITS + 1);
  return line === `${checksumText(text)} ${text}` ? (JSON.parse(text) as Content) : undefined;
}

function requireFormat(path: string, head: Content | undefined): void {
  if (head?.["format"] !== FORMAT)
    throw refusal(path, "the file has another format, or its first line is damaged");
  if (head["version"] === VERSION) return;
  const problem = `it has version ${String(head["version"])}, and this release reads ${VERSION}`;
  throw refusal(path, `${problem}; import it with the release that wrote it`);
}

function refusal(path: string, problem: string): InvalidArgumentError {
  const text = `${path} cannot be imported as a snapshot: ${problem}. Nothing was imported`;
  return new InvalidArgumentError("invalid-snapshot", text);
}

/** The lines of the file, those of each part together; a last one without an end counts. */
async function* linesOf(parts: AsyncIterable<Uint8Array>): AsyncGenerator<readonly string[]> {
  let rest: Uint8Array[] = [];
  for await (const part of parts) {
    const end = part.lastIndexOf(LINE_FEED) + 1;
    if (end > 0) {
      yield linesIn([...rest, part.subarray(0, end)]);
      rest = [];
    }
    if (end < part.length) rest.push(part.subarray(end));
  }
  if (rest.length > 0) yield linesIn(rest);
}

/** What an editor may have made of the beginning and of the ends of lines changes nothing. */
function linesIn(bytes: readonly Uint8Array[]): readonly string[] {
  const text = Buffer.concat(bytes)
    .toString()
    .replace(/^\uFEFF/, "");
  const lines = text.split(/\r?\n/);
  if (lines.at(-1) === "") lines.pop();
  return lines;
}
