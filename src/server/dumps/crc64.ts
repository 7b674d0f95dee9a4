/**
 * The checksum of a DUMP payload: reflected CRC-64 (Jones polynomial), in two 32-bit halves because a double
 * holds only 53 bits.
 */
const POLYNOMIAL = { high: 0x95ac9329, low: 0xac4bc9b5 };

const TABLE = Array.from({ length: 256 }, (_, byte) => {
  let [high, low] = [0, byte];
  for (let bit = 0; bit < 8; bit++) {
    const isOdd = (low & 1) === 1;
    low = (low >>> 1) | ((high & 1) << 31);
    high >>>= 1;
    if (isOdd) [high, low] = [high ^ POLYNOMIAL.high, low ^ POLYNOMIAL.low];
  }
  return [high, low] as const;
});

/** Returns the checksum as eight little-endian bytes. */
export function crc64(bytes: Uint8Array): Buffer {
  let [high, low] = [0, 0];
  for (const byte of bytes) {
    const [tableHigh, tableLow] = TABLE[(low ^ byte) & 0xff] as (typeof TABLE)[number];
    low = ((low >>> 8) | (high << 24)) ^ tableLow;
    high = (high >>> 8) ^ tableHigh;
  }
  const digest = Buffer.alloc(8);
  digest.writeUInt32LE(low >>> 0, 0);
  digest.writeUInt32LE(high >>> 0, 4);
  return digest;
}
