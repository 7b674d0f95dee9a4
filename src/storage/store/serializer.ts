/**
 * Values as the text that is kept, and back. By default that is JSON, which is given only what it keeps; a program may
 * have a serializer of its own. Its texts begin with a mark, so that they and JSON may stand side by side: in a cluster
 * that is given the option node by node, and in a journal from before.
 *
 * Bytes (a `Uint8Array` that is the whole value) are kept too. To nodes of earlier releases, which cannot read them, they look
 * like the text of a serializer that they do not have, or that refuses it.
 */
import { isUint8Array } from "node:util/types";
import { LONE_SURROGATE } from "../../base/arguments.ts";
import { InvalidArgumentError, messageOf, UnreadableValueError } from "../../base/errors.ts";
import { describe } from "../../base/names.ts";
import type { Limits } from "../../base/options.ts";
import { collectionIn, jsonOfCollection } from "./collection-text.ts";
import { jsonOf } from "./whole-json.ts";

/** Turns values into text and back: `JSON` is one, and so are many packages for richer values. */
export interface Serializer {
  stringify(value: unknown): string;
  parse(text: string): unknown;
}

export interface Values {
  /** @throws InvalidArgumentError for what would not be kept whole, or is too long */
  encode(value: unknown): string;
  /**
   * What `encode` makes the same text of, even if the program changes the value meanwhile: for a write that has to ask something
   * first. What `encode` would refuse is returned as it is.
   */
  keep(value: unknown): unknown;
  /** @throws UnreadableValueError */
  decode<T>(text: string): T;
}

/** No program can make one, or find one. */
class KeptValue {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

const QUOTE = 0x22;
/** No JSON begins so. */
const MARK = "=";
/** Then follows Base64. */
const BYTES = "=\u0000bytes:";

export function createValues(serializer: Serializer | undefined, limits: Limits): Values {
  function textOf(value: unknown): string {
    if (serializer === undefined) {
      if (typeof value === "string") return JSON.stringify(value);
      return isUint8Array(value) ? BYTES + base64Of(value) : (jsonOfCollection(value) ?? jsonOf(value));
    }
    let text: unknown;
    try {
      text = serializer.stringify(value);
    } catch (error) {
      throw refusal(`the serializer refused the value: ${messageOf(error)}`);
    }
    if (typeof text !== "string") {
      throw refusal(`the serializer must make a text of the value, and gave ${describe(text)}`);
    }
    if (LONE_SURROGATE.test(text)) {
      throw refusal(
        "the text of the serializer is not well-formed Unicode (a lone surrogate): let it escape these, as JSON does",
      );
    }
    if (text.startsWith(BYTES.slice(MARK.length))) {
      throw refusal(
        'the text of the serializer begins with "\\0bytes:", which marks bytes: let it begin otherwise',
      );
    }
    return MARK + text;
  }

  function encode(value: unknown): string {
    if (value instanceof KeptValue) return value.text;
    const text = textOf(value);
    requireSize(text, limits);
    return text;
  }

  return {
    encode,
    keep(value) {
      try {
        return new KeptValue(encode(value));
      } catch {
        return value;
      }
    },
    decode<T>(text: string): T {
      if (isPlainString(text)) return text.slice(1, -1) as T;
      if (!text.startsWith(MARK)) return (collectionIn(text) ?? JSON.parse(text)) as T;
      if (text.startsWith(BYTES)) return bytesOf(text.slice(BYTES.length)) as T;
      if (serializer === undefined) {
        throw new UnreadableValueError(
          "another node wrote it with a serializer; give all nodes the same one",
        );
      }
      try {
        return serializer.parse(text.slice(MARK.length)) as T;
      } catch (error) {
        throw new UnreadableValueError(`the serializer refused its text: ${messageOf(error)}`, error);
      }
    },
  };
}

/** @throws InvalidArgumentError for the text of a value that is too long */
export function requireSize(text: string, { valueBytesMax }: Limits): void {
  // No UTF-16 code unit takes more than three bytes.
  if (text.length * 3 <= valueBytesMax) return;
  const bytes = Buffer.byteLength(text);
  if (bytes <= valueBytesMax) return;
  throw refusal(`the value has ${bytes} bytes as text; at most ${valueBytesMax} (limits.valueBytesMax)`);
}

/** Whether it is the JSON of a string without escapes. Such a value needs no parser and no copy. */
function isPlainString(text: string): boolean {
  return text.charCodeAt(0) === QUOTE && text.indexOf('"', 1) === text.length - 1 && !text.includes("\\");
}

function base64Of({ buffer, byteOffset, byteLength }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, byteLength).toString("base64");
}

/** In memory of their own: small buffers share theirs with others. */
function bytesOf(base64: string): Uint8Array {
  return new Uint8Array(Buffer.from(base64, "base64"));
}

function refusal(problem: string): InvalidArgumentError {
  return new InvalidArgumentError("invalid-value", problem);
}
