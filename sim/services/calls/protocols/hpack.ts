/** Header compression (RFC 7541), from the tables and codes of hpack.js. Its own decompressor is a stream, and needs ticks. */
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
/** Entries count from the newest, so a table that is larger than the sender's gives the same headers. */
const TABLE_BYTES = 1_048_576;

/** For one direction of a connection. The function returns names and values in turn. */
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
