/**
 * Which commands of a connection may be in flight together: those that join the queues of all their keys as they start (see
 * `key-queues.ts`), and those whose effect on the connection is over by then.
 */
import type { Client } from "../client.ts";
import { sha1 } from "../digests.ts";
import type { Host } from "../host.ts";
import type { Overlap } from "../pipeline.ts";
import { keyOf, type Text, wordOf } from "../text.ts";
import type { Command } from "./catalogue.ts";
import { CONCURRENCY } from "./execute.ts";
import type { KeyCommand } from "./key-command.ts";

const EXCLUSIVE: Overlap = { kind: "exclusive", cost: 0 };
/** Only its reply takes room. */
const LOCAL: Overlap = { kind: "write", cost: 1 / 8 };
/** Arguments of this length cost as much as one more key. */
const LENGTH_PER_KEY = 4096;

function keysIn({ step }: KeyCommand, words: readonly Text[]): number {
  return step === undefined ? 1 : Math.ceil((words.length - 1) / step);
}

function costOf(keys: number, words: readonly Text[]): number {
  let length = 0;
  for (const word of words) length += word.length;
  return Math.max(1, keys) + Math.floor(length / LENGTH_PER_KEY);
}

export function createOverlapOf(
  host: Pick<Host, "scripts" | "cache" | "pipelineOrder" | "databaseOf">,
  commandOf: (words: readonly Text[]) => Command | undefined,
): (client: Client, words: readonly Text[]) => Overlap {
  const { scripts, cache, pipelineOrder } = host;

  /** Otherwise other nodes are asked for the script, or compiling it eats into the deadlines of the commands in flight. */
  function isCompiled(command: string, script: Text): boolean {
    return scripts.isHere(command.startsWith("EVALSHA") ? wordOf(script).toLowerCase() : sha1(script));
  }

  function ofTransaction(commands: readonly (readonly Text[])[]): Overlap {
    let cost = 0;
    for (const words of commands) {
      const command = commandOf(words)?.key ?? null;
      if (command === null) return EXCLUSIVE;
      cost += costOf(keysIn(command, words), words);
      if (cost > CONCURRENCY) return EXCLUSIVE;
    }
    return { kind: "write", cost: Math.max(1, cost) };
  }

  /** The queues order only the commands of this node's clients. */
  function isOrderedByQueues(): boolean {
    if (pipelineOrder === "node") return true;
    const { members, previous } = cache.members();
    return members.length === 1 && previous === null && members[0]?.id === cache.self;
  }

  function inCluster(client: Client, { key: command }: Command, words: readonly Text[]): Overlap {
    const { tracker, transaction, database } = client;
    const [, name] = words;
    if (command === null || name === undefined || keysIn(command, words) > 1) return EXCLUSIVE;
    if (pipelineOrder === "serial" || tracker !== null || transaction !== null) return EXCLUSIVE;
    const key = keyOf(name);
    // A command in another database first asks for the generation of its namespace.
    const mayJoinBatch =
      pipelineOrder === "batched" && database === 0 && host.databaseOf(client).queues.isFree(key);
    return {
      kind: command.kind === "write" ? "write" : "read",
      cost: costOf(1, words),
      ordered: { key, mayJoinBatch },
    };
  }

  return (client, words) => {
    const command = commandOf(words);
    if (command === undefined) return EXCLUSIVE;
    if (!isOrderedByQueues()) return inCluster(client, command, words);
    const { tracker, transaction, watched } = client;
    const { key, name, plain } = command;
    const isRead = key !== null && key.kind !== "write";
    // The invalidation for a client's own write must come right after the reply.
    if (tracker !== null && !isRead) return EXCLUSIVE;
    if (transaction !== null && plain?.isImmediate !== true) return LOCAL;
    if (key !== null) {
      const keys = keysIn(key, words);
      return keys > CONCURRENCY ? EXCLUSIVE : { kind: isRead ? "read" : "write", cost: costOf(keys, words) };
    }
    if (name === "MULTI" || name === "SELECT") return LOCAL;
    if (name === "EXEC" && transaction !== null && watched.size === 0)
      return ofTransaction(transaction.commands);
    const mayOverlap = name.startsWith("EVAL") ? isCompiled(name, words[1] ?? "") : plain.isDeferred === true;
    return mayOverlap ? { kind: "write", cost: costOf(1, words) } : EXCLUSIVE;
  };
}
