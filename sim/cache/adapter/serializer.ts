/**
 * Custom serializers for simulated nodes. They support all JSON values plus byte arrays, so clients need no
 * changes.
 */
import type { Serializer } from "../../../src/index.ts";
import { jsonOf } from "../../../src/storage/store/whole-json.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { tryOr } from "../../engine/kernel/try-or.ts";

/** The prefix of a serialized byte array. No JSON text starts with it. */
const BYTES = "bytes ";

const SERIALIZER: Serializer = {
  stringify: (value) =>
    value instanceof Uint8Array ? BYTES + Buffer.from(value).toString("hex") : jsonOf(value),
  parse: (text) =>
    text.startsWith(BYTES)
      ? new Uint8Array(Buffer.from(text.slice(BYTES.length), "hex"))
      : (JSON.parse(text) as unknown),
};

/**
 * The amounts of padding to append to serialized values: none, too much for a short length field, and too
 * much for a node's message buffer.
 */
const FURTHER = [0, 300, 9000];

/** Returned for a corrupt value. No client writes this text, so reading it violates `no-thin-air`. */
const DAMAGED = "a damaged value";

/** Appends `end` to every serialized value, and uses it to detect truncated values when parsing. */
function withEnd(serializer: Serializer, end: string): Serializer {
  return {
    stringify: (value) => serializer.stringify(value) + end,
    parse(text) {
      if (!text.endsWith(end)) return DAMAGED;
      return tryOr(() => serializer.parse(text.slice(0, text.length - end.length)), DAMAGED);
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
