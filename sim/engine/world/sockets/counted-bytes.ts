/**
 * Bytes whose real length is not deterministic, such as an encrypted signature. They are sent and read as a
 * whole, and their transfer time is computed from the fixed length `countsAs`.
 */
interface CountedBytes extends Uint8Array {
  countsAs?: number;
}

export function countAs(bytes: Uint8Array, count: number): Uint8Array {
  (bytes as CountedBytes).countsAs = count;
  return bytes;
}

export function isCounted(bytes: Uint8Array): boolean {
  return (bytes as CountedBytes).countsAs !== undefined;
}

export function countOf(bytes: Uint8Array): number {
  return (bytes as CountedBytes).countsAs ?? bytes.length;
}
