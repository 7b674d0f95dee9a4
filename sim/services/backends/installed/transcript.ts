/**
 * Checksums of a server's input and output in its last two runs. If the runs differ, they show whether the
 * server diverged first.
 */
import { crc32 } from "node:zlib";

/** Entries beyond this limit are not recorded or compared. */
const ENTRIES_MAX = 2_000_000;

export class Transcript {
  /** The current run's checksums. Output checksums are stored as negative numbers. */
  private sums: number[] = [];
  private sumsBefore: number[] = [];

  beginRun(): void {
    this.sumsBefore = this.sums;
    this.sums = [];
  }

  add(direction: "input" | "output", data: Uint8Array | string): void {
    if (this.sums.length < ENTRIES_MAX)
      this.sums.push(direction === "input" ? crc32(data) : -1 - crc32(data));
  }

  /** Whether the first difference between the two runs is in the server's output. */
  get hasServerDiverged(): boolean {
    const index = this.sums.findIndex((sum, place) => sum !== this.sumsBefore[place]);
    return (this.sums[index] ?? 0) < 0;
  }
}
