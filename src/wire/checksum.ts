/**
 * CRC-32C (Castagnoli), computed up to 16 bytes at a time. In frames up to 256 MiB including the checksum, it
 * detects every error of up to three bits and every burst of up to 32 bits. In frames up to 655 bytes, it
 * detects every error of up to five bits. (Koopman, "32-bit cyclic redundancy codes for Internet
 * applications", 2002.)
 */

const POLYNOMIAL = 0x82f63b78;

/** From this length on, reading whole words saves more than creating a `DataView` costs. */
const LONG_BYTES = 256;

/**
 * The CRC lookup tables. Row n gives the effect of each byte value on the remainder, when n more bytes follow
 * in the same step.
 */
const table = new Int32Array(16 * 256);

for (let byte = 0; byte < 256; byte++) {
  let remainder = byte;
  for (let bit = 0; bit < 8; bit++) remainder = (remainder >>> 1) ^ (remainder & 1 ? POLYNOMIAL : 0);
  table[byte] = remainder;
}
for (let index = 256; index < table.length; index++) {
  const above = table[index - 256] as number;
  table[index] = (above >>> 8) ^ (table[above & 0xff] as number);
}

/**
 * Returns the effect of a little-endian word on the remainder.
 * @param following the number of bytes after the word in the same step
 */
function effectOf(rows: Int32Array, word: number, following: number): number {
  const row = 256 * following;
  return (
    (rows[row + 768 + (word & 0xff)] as number) ^
    (rows[row + 512 + ((word >>> 8) & 0xff)] as number) ^
    (rows[row + 256 + ((word >>> 16) & 0xff)] as number) ^
    (rows[row + (word >>> 24)] as number)
  );
}

/**
 * Computes the CRC remainder of the first `length` bytes, 16 at a time.
 * @param length a multiple of 16
 */
function remainderOfBlocks(rows: Int32Array, view: DataView, length: number): number {
  let remainder = -1;
  for (let index = 0; index < length; index += 16) {
    remainder =
      effectOf(rows, view.getInt32(index + 12, true), 0) ^
      effectOf(rows, view.getInt32(index + 8, true), 4) ^
      effectOf(rows, view.getInt32(index + 4, true), 8) ^
      effectOf(rows, view.getInt32(index, true) ^ remainder, 12);
  }
  return remainder;
}

/** The checksum of the bytes [start, end), as an unsigned 32-bit integer. */
export function checksumOf(bytes: Uint8Array, start: number, end: number): number {
  // The bundle declares `table` with `var`, so V8 would load and check it again for each use.
  const rows = table;
  let remainder = -1;
  let index = start;
  if (end - start >= LONG_BYTES) {
    const length = end - start - ((end - start) % 16);
    remainder = remainderOfBlocks(rows, new DataView(bytes.buffer, bytes.byteOffset + start, length), length);
    index += length;
  }
  for (; index + 4 <= end; index += 4) {
    remainder ^=
      (bytes[index] as number) |
      ((bytes[index + 1] as number) << 8) |
      ((bytes[index + 2] as number) << 16) |
      ((bytes[index + 3] as number) << 24);
    remainder = effectOf(rows, remainder, 0);
  }
  for (; index < end; index++) {
    remainder = (remainder >>> 8) ^ (rows[(remainder ^ (bytes[index] as number)) & 0xff] as number);
  }
  return ~remainder >>> 0;
}
