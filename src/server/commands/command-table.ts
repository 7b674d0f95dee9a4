import type { Text } from "../text.ts";
import { type Command, createCatalogue } from "./catalogue.ts";
import { BITS } from "./bits.ts";
import { BIT_FIELDS } from "./bit-fields.ts";
import { CLIENTS } from "./clients.ts";
import { CLUSTER_MODE } from "./cluster-mode.ts";
import { COMBINED_VALUES } from "./combined-values.ts";
import { CONFIGURATION } from "./configuration.ts";
import { CONNECTION } from "./connection.ts";
import { DUMPS } from "./dump.ts";
import { HASHES } from "./hashes.ts";
import { INFO } from "./info.ts";
import { INSPECTION } from "./inspection.ts";
import { KEYS } from "./keys.ts";
import { MESSAGING } from "./messaging.ts";
import { MOVES } from "./moves.ts";
import { createScripting } from "./scripting.ts";
import { SERVER_COMMANDS } from "./server-commands.ts";
import { SET_MANY } from "./set-many.ts";
import { SETS } from "./sets.ts";
import { SET_ALGEBRA, SEVERAL_SETS } from "./several-sets.ts";
import { SNAPSHOT } from "./snapshot.ts";
import { STRINGS } from "./strings.ts";
import { WHOLE_DATABASE } from "./whole-database.ts";
import { createTransactions, type CommandRunner } from "./transactions.ts";

/**
 * Returns a function that looks up the command named by a request's first word.
 * @param run starts a command that was queued in a transaction
 */
export function createCommandTable(
  run: CommandRunner["run"],
): (words: readonly Text[]) => Command | undefined {
  const plain = {
    ...CONNECTION,
    ...CLIENTS,
    ...CLUSTER_MODE,
    ...COMBINED_VALUES,
    ...CONFIGURATION,
    ...INFO,
    ...INSPECTION,
    ...MESSAGING,
    ...MOVES,
    ...SERVER_COMMANDS,
    ...SET_MANY,
    ...SEVERAL_SETS,
    ...SNAPSHOT,
    ...WHOLE_DATABASE,
    ...createTransactions({ commandOf, run }),
    ...createScripting(commandOf),
    ...createCatalogue(() => [...new Set(commands.values())]),
  };
  const commands = new Map<string, Command>();
  const onKeys = {
    ...STRINGS,
    ...BITS,
    ...BIT_FIELDS,
    ...HASHES,
    ...SETS,
    ...SET_ALGEBRA,
    ...DUMPS,
    ...KEYS,
  };
  for (const [name, key] of Object.entries(onKeys)) add({ name, key, plain: null });
  for (const [name, command] of Object.entries(plain)) add({ name, key: null, plain: command });

  /** Registers the command in upper and lower case, so that most lookups need no case conversion. */
  function add(command: Command): void {
    commands.set(command.name, command);
    commands.set(command.name.toLowerCase(), command);
  }

  function commandOf([name = ""]: readonly Text[]): Command | undefined {
    return typeof name === "string" ? (commands.get(name) ?? commands.get(name.toUpperCase())) : undefined;
  }

  return commandOf;
}
