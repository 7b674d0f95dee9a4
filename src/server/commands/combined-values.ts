/**
 * BITOP and LCS, which compute a result from several values. When they run key by key, another client may
 * write between the reads.
 */
import type { Client } from "../client.ts";
import type { ServerHost } from "../host.ts";
import { Failure, Pairs, type Reply } from "../protocol/reply.ts";
import { bytesOf, keyOf, optionOf, type Text, textOf } from "../text.ts";
import { change, readEach } from "./execute.ts";
import { NEVER } from "./expiry.ts";
import { syntaxError } from "./failures.ts";
import { commonOf, type Match } from "./longest-common.ts";
import { countOf } from "./numbers.ts";
import type { PlainCommands } from "./plain-command.ts";
import { type Plan, reading, storing } from "./plan.ts";
import type { Slot } from "./slot.ts";

function valuesOf(host: ServerHost, client: Client, keys: readonly Text[]): Promise<readonly Buffer[]> {
  return readEach(host.databaseOf(client), keys, bytesIn);
}

const bytesIn = ({ text }: Slot): Buffer => bytesOf(text ?? "");

type Operation = (one: number, other: number) => number;

const OPERATIONS: Readonly<Record<string, Operation>> = {
  AND: (one, other) => one & other,
  OR: (one, other) => one | other,
  XOR: (one, other) => one ^ other,
  NOT: (one) => ~one & 0xff,
};

/** Applies the operation byte by byte, padding shorter values with zeros. */
function combine([first, ...others]: readonly Buffer[], operation: Operation): Buffer {
  const all = others.length === 0 && operation === OPERATIONS["NOT"] ? [Buffer.of()] : others;
  const result = Buffer.alloc(
    all.reduce((most, { length }) => Math.max(most, length), (first as Buffer).length),
  );
  result.set(first as Buffer);
  for (const other of all) {
    for (const [at, byte] of result.entries()) result[at] = operation(byte, other[at] ?? 0);
  }
  return result;
}

function operationOf(name: Text, keys: readonly Text[]): Operation {
  const operation = OPERATIONS[optionOf(name)];
  if (operation === undefined) throw syntaxError();
  if (optionOf(name) === "NOT" && keys.length > 1) {
    throw new Failure("ERR BITOP NOT must be called with a single source key.");
  }
  return operation;
}

function storeBits(slot: Slot, bits: Buffer): number {
  if (bits.length === 0) slot.remove();
  else slot.put("set", textOf(bits), NEVER);
  return bits.length;
}

async function bitOperation(
  host: ServerHost,
  client: Client,
  [, name = "", target = "", ...keys]: readonly Text[],
): Promise<Reply> {
  const operation = operationOf(name, keys);
  const result = combine(await valuesOf(host, client, keys), operation);
  const isUnconditional = !keys.some((source) => keyOf(source) === keyOf(target));
  return change(host.databaseOf(client), keyOf(target), (slot) => storeBits(slot, result), isUnconditional);
}

function planBitOperation([, name = "", target = "", ...keys]: readonly Text[]): Plan {
  const operation = operationOf(name, keys);
  return storing(target, keys, (slot, sources) => storeBits(slot, combine(sources.map(bytesIn), operation)));
}

interface LcsOptions {
  /** The options that take no argument. */
  readonly names: ReadonlySet<string>;
  readonly lengthMin: number;
}

function lcsOptionsOf(options: readonly Text[]): LcsOptions {
  const names = new Set<string>();
  let lengthMin = 0;
  for (let at = 0; at < options.length; at++) {
    const name = optionOf(options[at] as Text);
    if (name === "MINMATCHLEN" && at + 1 < options.length) lengthMin = countOf(options[++at] as Text);
    else if (name === "LEN" || name === "IDX" || name === "WITHMATCHLEN") names.add(name);
    else throw syntaxError();
  }
  if (names.has("LEN") && names.has("IDX")) {
    throw new Failure("ERR If you want both the length and indexes, please just use IDX.");
  }
  return { names, lengthMin };
}

function answerOf({ names, lengthMin }: LcsOptions, [first, second]: readonly Buffer[]): Reply {
  const { text, matches } = commonOf(first as Buffer, second as Buffer);
  if (names.has("LEN")) return text.length;
  if (!names.has("IDX")) return textOf(text);
  const rangesOf = ({ one, other, length }: Match): Reply => {
    const ranges = [one, other].map((start) => [start, start + length - 1]);
    return names.has("WITHMATCHLEN") ? [...ranges, length] : ranges;
  };
  const shown = matches.filter(({ length }) => length >= lengthMin).map(rangesOf);
  return new Pairs([
    ["matches", shown],
    ["len", text.length],
  ]);
}

export const COMBINED_VALUES: PlainCommands = {
  BITOP: {
    arity: -4,
    keys: { first: 2, last: -1, step: 1 },
    isWrite: true,
    run: bitOperation,
    together: (_host, _client, words) => planBitOperation(words),
  },
  LCS: {
    arity: -3,
    keys: { first: 1, last: 2, step: 1 },
    async run(host, client, [, one = "", other = "", ...options]) {
      const question = lcsOptionsOf(options);
      return answerOf(question, await valuesOf(host, client, [one, other]));
    },
    together(_host, _client, [, one = "", other = "", ...options]) {
      const question = lcsOptionsOf(options);
      return reading([one, other], (slots) => answerOf(question, slots.map(bytesIn)));
    },
  },
};
