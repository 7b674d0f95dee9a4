import type { Client } from "../client.ts";
import type { ServerHost } from "../host.ts";
import { Failure, OK, type Reply } from "../protocol/reply.ts";
import type { Text } from "../text.ts";
import type { Plan } from "./plan.ts";

/**
 * The positions of a command's key arguments: the first, the last and the stride. A negative `last` counts
 * from the end.
 */
export interface KeyPlaces {
  readonly first: number;
  /** "counted" means that the argument before the first key gives the number of keys, as in EVAL. */
  readonly last: number | "counted";
  readonly step: number;
}

/** A command that has no keys, or that does not treat each of its keys independently. */
export interface PlainCommand {
  /** The number of words including the command name. A negative arity -N means at least N words. */
  readonly arity: number;
  /** Validates the arguments before the command runs or is queued in a transaction. @throws Failure */
  readonly check?: (words: readonly Text[]) => void;
  readonly run: (host: ServerHost, client: Client, words: readonly Text[]) => Reply | Promise<Reply>;
  /**
   * Plans the command as one atomic step in the client's database, for batches and transactions. Returns null
   * if that is impossible.
   * @throws Failure
   */
  readonly together?: (
    host: ServerHost,
    client: Client,
    words: readonly Text[],
    nowMs: number,
  ) => Plan | Promise<Plan> | null;
  readonly keys?: KeyPlaces;
  /** Whether the second word is part of the command's name, as in CONFIG GET. */
  readonly hasSubcommands?: boolean;
  /** Whether the command can have an effect that other clients see. */
  readonly isWrite?: boolean;
  /**
   * Whether the command waits for the earlier commands of its connection, without making later ones wait for
   * it.
   */
  readonly isDeferred?: boolean;
  /** Whether the command runs immediately inside MULTI, instead of being queued until EXEC. */
  readonly isImmediate?: boolean;
  readonly isAllowedBeforeAuth?: boolean;
  /** Whether a RESP2 client may send the command while it has subscriptions. */
  readonly isAllowedWhileSubscribed?: boolean;
}

export type PlainCommands = Readonly<Record<string, PlainCommand>>;

/** Creates a command that replies OK, unless `act` throws. `act` must be synchronous. */
export function action(arity: number, act: (...args: Parameters<PlainCommand["run"]>) => void): PlainCommand {
  return {
    arity,
    run(host, client, words) {
      act(host, client, words);
      return OK;
    },
  };
}

/** Creates a command that always replies with this error. */
export function alwaysFailing(arity: number, message: string): PlainCommand {
  return action(arity, () => {
    throw new Failure(message);
  });
}
