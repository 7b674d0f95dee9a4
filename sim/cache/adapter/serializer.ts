/** A serializer of the program that has the cache. It keeps what JSON keeps, and bytes, so that clients need not know of it. */
import type { Serializer } from "../../../src/index.ts";
import { jsonOf } from "../../../src/storage/store/whole-json.ts";
import type { Plan } from "../../engine/contract/plan.ts";

/** JSON has no such value. */
const BYTES = "bytes ";

const SERIALIZER: Serializer = {
  stringify: (value) =>
    value instanceof Uint8Array ? BYTES + Buffer.from(value).toString("hex") : jsonOf(value),
  parse: (text) =>
    text.startsWith(BYTES)
      ? new Uint8Array(Buffer.from(text.slice(BYTES.length), "hex"))
      : (JSON.parse(text) as unknown),
};

/** Characters that follow each value: none, more than a short field has, and more than nodes reserve for a message. */
const FURTHER = [0, 300, 9000];

/** Nobody writes that, so whoever reads it breaks `no-thin-air`. */
const DAMAGED = "a damaged value";

/** The texts have the same end, by which it knows whether they are whole. */
function withEnd(serializer: Serializer, end: string): Serializer {
  return {
    stringify: (value) => serializer.stringify(value) + end,
    parse(text) {
      if (!text.endsWith(end)) return DAMAGED;
      try {
        return serializer.parse(text.slice(0, text.length - end.length));
      } catch {
        return DAMAGED;
      }
    },
  };
}

const SERIALIZERS = FURTHER.map((length) =>
  length === 0 ? SERIALIZER : withEnd(SERIALIZER, ".".repeat(length)),
);

export function serializerOf({ thresholds }: Pick<Plan, "thresholds">): Serializer | undefined {
  const { serializer } = thresholds ?? {};
  return serializer === undefined ? undefined : (SERIALIZERS[serializer - 1] ?? SERIALIZER);
}
