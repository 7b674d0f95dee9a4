/**
 * Decodes HPACK headers (RFC 7541) with parts of hpack.js, whose own decompressor is unusable here because it
 * is asynchronous.
 */
// @ts-expect-error The package has no types.
import untyped from "hpack.js";

interface Hpack {
  readonly decoder: {
    create(): {
      push(bytes: Buffer): void;
      isEmpty(): boolean;
      decodeBit(): number;
      decodeInt(): number;
      decodeStr(): ArrayLike<number>;
    };
  };
  readonly table: {
    create(options: { maxSize: number }): {
      lookup(index: number): { readonly name: string; readonly value: string };
      add(name: string, value: string, nameBytes: number, valueBytes: number): void;
    };
  };
}

const hpack = untyped as Hpack;
/**
 * The size of our header table. It can safely be larger than the sender's, because entries are indexed from
 * the newest.
 */
const TABLE_BYTES = 1_048_576;

/**
 * Creates a decoder for one direction of a connection. The decoder returns alternating header names and
 * values.
 */
export function createHeaderDecoder(): (block: Buffer) => string[] {
  const table = hpack.table.create({ maxSize: TABLE_BYTES });
  const bits = hpack.decoder.create();
  const text = (): string => Buffer.from(Uint8Array.from(bits.decodeStr())).toString("latin1");

  function field(): string[] {
    if (bits.decodeBit() === 1) {
      const { name, value } = table.lookup(bits.decodeInt());
      return [name, value];
    }
    const isIndexed = bits.decodeBit() === 1;
    const isResize = !isIndexed && bits.decodeBit() === 1;
    if (!isIndexed && !isResize) bits.decodeBit();
    const index = bits.decodeInt();
    if (isResize) return [];
    const [name, value] = [index === 0 ? text() : table.lookup(index).name, text()];
    if (isIndexed) table.add(name, value, name.length, value.length);
    return [name, value];
  }

  return (block) => {
    const list: string[] = [];
    for (bits.push(block); !bits.isEmpty();) list.push(...field());
    return list;
  };
}
