/** The Redis protocol, RESP2 and RESP3. */
import type { Input, Reading } from "./input.ts";

/**
 * A decoded RESP value. A map becomes a list of alternating keys and values, and an unsafe integer becomes a
 * string.
 */
export type RespValue = string | number | null | RespValue[];

export interface RespOptions {
  /** Decodes bulk strings. Default: UTF-8. */
  readonly textOf?: (bytes: Buffer) => string;
  /** Whether to throw an error reply, even a nested one. By default it is returned as a string. */
  readonly throwsErrors?: boolean;
}

export function respCommand(words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join("")}`;
}

/** Encodes a command whose strings hold one byte per character, for sending as Latin-1. */
export const latin1Command = (words: readonly string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;

export function* readResp(input: Input, options: RespOptions = {}): Reading<RespValue> {
  const { textOf = String, throwsErrors = false } = options;
  const line = yield* input.line();
  const [type = "?", text] = [line[0], line.slice(1)];
  if (type === "-" && throwsErrors) throw new Error(text);
  if ("+-,(#".includes(type)) return text;
  const number = Number(text);
  if (type === ":") return Number.isSafeInteger(number) ? number : text;
  if (type === "_" || number === -1) return null;
  // A verbatim string begins with its format, such as `txt:`.
  if ("$=!".includes(type)) return textOf((yield* input.take(number + 2)).subarray(type === "=" ? 4 : 0, -2));
  if (!"*~>%|".includes(type) || !Number.isInteger(number)) throw new RangeError("this is not RESP");
  const items: RespValue[] = [];
  while (items.length < ("%|".includes(type) ? 2 * number : number))
    items.push(yield* readResp(input, options));
  return type === "|" ? yield* readResp(input, options) : items;
}

export const startsRespCommand = (bytes: Buffer): boolean =>
  /^\*\d+\r\n/.test(bytes.toString("latin1", 0, 32));
