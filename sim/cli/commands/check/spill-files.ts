import { appendFileSync, closeSync, createReadStream, mkdtempSync, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Spill } from "../../../engine/check/large-history.ts";
import { HISTORY_BYTES_MAX } from "../../../engine/check/formats/text-chunks.ts";
import { inTemporaryFolder } from "../../../engine/files/full-disk.ts";

/** The target size of a part: small enough to check in a 1 GB heap, and large enough to need few files. */
const PART_BYTES_USUAL = 33_554_432;
const PARTS_MAX = 256;

/** Size of the write buffer of each part. */
const BUFFER_LENGTH_MAX = 262_144;

export interface SpillFiles extends Spill {
  remove(): void;
}

/**
 * Stores the parts of a large history in temporary files. The files are unlinked as soon as they are open, so
 * nothing is left behind however the process ends. On Windows they are deleted at the end instead.
 */
export function createSpillFiles(historyBytes: number): SpillFiles {
  const folder = inTemporaryFolder(tmpdir(), () => mkdtempSync(join(tmpdir(), "cache-sim-check-")));
  const partCount = Math.min(PARTS_MAX, Math.max(2, Math.ceil(historyBytes / PART_BYTES_USUAL)));
  const buffers = Array.from({ length: partCount }, () => "");
  const files = buffers.map((_, part) => openSync(join(folder, `${part}.jsonl`), "a+"));
  const removeFolder = (): void => rmSync(folder, { recursive: true, force: true });
  if (process.platform !== "win32") removeFolder();

  function flush(part: number): void {
    inTemporaryFolder(tmpdir(), () => appendFileSync(files[part] as number, buffers[part] ?? ""));
    buffers[part] = "";
  }

  return {
    partCount,
    partBytesMax: HISTORY_BYTES_MAX,
    write(part, line) {
      buffers[part] += `${line}\n`;
      if ((buffers[part] ?? "").length > BUFFER_LENGTH_MAX) flush(part);
    },
    read(part) {
      flush(part);
      return createReadStream("", { fd: files[part] as number, start: 0, autoClose: false });
    },
    remove() {
      files.forEach(closeSync);
      removeFolder();
    },
  };
}
