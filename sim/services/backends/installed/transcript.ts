/** Checksums of what a server has received and sent in its last two runs. If the runs differ, they show whether the server began it. */
import { crc32 } from "node:zlib";

/** Later ones are not compared. */
const ENTRIES_MAX = 2_000_000;

export class Transcript {
  /** Those of outputs are negative. */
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

  /** Whether the first difference is in an output. */
  get hasServerDiverged(): boolean {
    const index = this.sums.findIndex((sum, place) => sum !== this.sumsBefore[place]);
    return (this.sums[index] ?? 0) < 0;
  }
}
