/** The longest common subsequence of two byte strings, for the LCS command. */
import { Failure } from "../protocol/reply.ts";

/** The limit on the product of the two lengths, because the computation blocks the node. */
const PAIRS_MAX = 16_777_216;

/** A run of consecutive bytes that both strings share: its start offset in each string, and its length. */
export interface Match {
  readonly one: number;
  readonly other: number;
  readonly length: number;
}

interface Common {
  readonly text: Uint8Array;
  /** The matching runs, from last to first. */
  readonly matches: readonly Match[];
}

export function commonOf(one: Uint8Array, other: Uint8Array): Common {
  if (one.length * other.length > PAIRS_MAX) {
    throw new Failure(
      `ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len: the product of both lengths can be ${PAIRS_MAX}`,
    );
  }
  const width = other.length + 1;
  /**
   * The dynamic programming table: the length of the longest common subsequence for each pair of prefixes.
   */
  const lengths = new Uint32Array((one.length + 1) * width);
  for (let row = 1; row <= one.length; row++) {
    for (let column = 1; column <= other.length; column++) {
      const at = row * width + column;
      lengths[at] =
        one[row - 1] === other[column - 1]
          ? (lengths[at - width - 1] as number) + 1
          : Math.max(lengths[at - width] as number, lengths[at - 1] as number);
    }
  }
  return traced(one, other, lengths);
}

function traced(one: Uint8Array, other: Uint8Array, lengths: Uint32Array): Common {
  const width = other.length + 1;
  const text = new Uint8Array(lengths.at(-1) as number);
  const matches: Match[] = [];
  let left = text.length;
  let length = 0;
  let [row, column] = [one.length, other.length];
  const endMatch = (): void => {
    if (length > 0) matches.push({ one: row, other: column, length });
    length = 0;
  };
  while (row > 0 && column > 0) {
    if (one[row - 1] === other[column - 1]) {
      text[--left] = one[row - 1] as number;
      length++;
      row--;
      column--;
      continue;
    }
    endMatch();
    const at = row * width + column;
    if ((lengths[at - width] as number) > (lengths[at - 1] as number)) row--;
    else column--;
  }
  endMatch();
  return { text, matches };
}
