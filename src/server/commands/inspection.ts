/** OBJECT and MEMORY, which tools use to inspect individual values, for example to find large keys. */
import type { Client } from "../client.ts";
import { type Collection, fieldsOf, isCollection, namesOf, typeOf } from "../collection.ts";
import type { ServerHost } from "../host.ts";
import { Failure } from "../protocol/reply.ts";
import { bytesOf, keyOf, optionOf, type Text, wordOf } from "../text.ts";
import { read } from "./execute.ts";
import { syntaxError } from "./failures.ts";
import { isInteger } from "./numbers.ts";
import type { PlainCommand, PlainCommands } from "./plain-command.ts";
import { type Subcommands, withSubcommands } from "./subcommands.ts";

/** Redis reports the encoding `embstr` for strings up to this length, and `raw` for longer ones. */
const SHORT_LENGTH_MAX = 44;

function collectionEncodingOf(value: Collection, { tunables }: ServerHost): string {
  if (typeOf(value) === "set") {
    return value.size <= tunables["set-max-intset-entries"] && namesOf(value).every(isInteger)
      ? "intset"
      : "hashtable";
  }
  const isShort = (text: Text): boolean => bytesOf(text).length <= tunables["hash-max-listpack-value"];
  return value.size <= tunables["hash-max-listpack-entries"] && fieldsOf(value).flat().every(isShort)
    ? "listpack"
    : "hashtable";
}

function encodingOf(value: Text | Collection, _key: Text, host: ServerHost): string {
  if (isCollection(value)) return collectionEncodingOf(value, host);
  if (isInteger(value)) return "int";
  return bytesOf(value).length <= SHORT_LENGTH_MAX ? "embstr" : "raw";
}

/** The approximate memory that an entry needs in addition to the bytes of its key and value. */
const OVERHEAD_BYTES = 200;

/** Creates a subcommand that describes a key's value, and replies with null if the key is missing. */
function about(
  describe: (value: Text | Collection, key: Text, host: ServerHost) => string | number,
): PlainCommand["run"] {
  return async (host: ServerHost, client: Client, [, , key = ""]: readonly Text[]) => {
    const value = await read(host.databaseOf(client), keyOf(key), ({ content }) => content);
    return value === null ? null : describe(value, key, host);
  };
}

const usage = about(
  (value, key) =>
    bytesOf(key).length + bytesOf(isCollection(value) ? value.packed : value).length + OVERHEAD_BYTES,
);

function onKey(name: string, subcommands: Subcommands): PlainCommand {
  return { ...withSubcommands(name, subcommands), keys: { first: 2, last: 2, step: 1 } };
}

export const INSPECTION: PlainCommands = {
  OBJECT: onKey("OBJECT", {
    ENCODING: { arity: 3, run: about(encodingOf) },
    REFCOUNT: { arity: 3, run: about(() => 1) },
    FREQ: {
      arity: 3,
      run: about(() => {
        const advice =
          "Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.";
        throw new Failure(
          `ERR An LFU maxmemory policy is not selected, access frequency not tracked. ${advice}`,
        );
      }),
    },
    IDLETIME: {
      arity: 3,
      run: about(() => {
        throw new Failure(
          "ERR idle time not tracked: whatever node is asked, others may have read the value",
        );
      }),
    },
  }),
  MEMORY: onKey("MEMORY", {
    USAGE: {
      arity: -3,
      run(host, client, words) {
        const [, , , option, count] = words;
        // SAMPLES is validated but ignored, because the whole value is always measured.
        const isCount =
          option !== undefined && optionOf(option) === "SAMPLES" && /^\d+$/.test(wordOf(count ?? ""));
        if (words.length > 3 && !(words.length === 5 && isCount)) throw syntaxError();
        return usage(host, client, words);
      },
    },
  }),
};
