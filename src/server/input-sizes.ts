/** Estimates the memory that a client's input takes, for `InputBuffers`. */
import type { Watched } from "./client.ts";
import type { Text } from "./text.ts";

/**
 * The approximate memory overhead of a request. The next two are for an argument, and for a subscription or
 * watched key.
 */
const REQUEST_OVERHEAD_BYTES = 96;
export const WORD_OVERHEAD_BYTES = 32;
const NAME_OVERHEAD_BYTES = 384;

export function sizeOfWords(words: readonly Text[]): number {
  let bytes = REQUEST_OVERHEAD_BYTES;
  for (const word of words) bytes += word.length + WORD_OVERHEAD_BYTES;
  return bytes;
}

export class Subscriptions extends Set<string> {
  bytes = 0;
  private readonly bytesPerCharacter: number;

  constructor(bytesPerCharacter: number) {
    super();
    this.bytesPerCharacter = bytesPerCharacter;
  }

  override add(name: string): this {
    if (!this.has(name)) this.bytes += NAME_OVERHEAD_BYTES + this.bytesPerCharacter * name.length;
    return super.add(name);
  }

  override delete(name: string): boolean {
    if (this.has(name)) this.bytes -= NAME_OVERHEAD_BYTES + this.bytesPerCharacter * name.length;
    return super.delete(name);
  }
}

/** The keys that a client watches. They are only ever removed all at once. */
export class WatchedKeys extends Map<string, Watched> {
  bytes = 0;

  override set(place: string, watched: Watched): this {
    if (!this.has(place)) this.bytes += NAME_OVERHEAD_BYTES + 2 * place.length;
    return super.set(place, watched);
  }

  override clear(): void {
    this.bytes = 0;
    super.clear();
  }
}
