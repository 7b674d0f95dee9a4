/** The table of all commands, and the dispatcher that validates, queues and starts them. */
import { type Client, isSubscriber } from "../client.ts";
import type { Host } from "../host.ts";
import type { Overlap, Started } from "../pipeline.ts";
import { Failure, QUEUED, type Reply, Several } from "../protocol/reply.ts";
import { optionOf, type Text, wordOf } from "../text.ts";
import { admitSplit, BatchedCommand, keyPlanOf, weightOf } from "./batched-command.ts";
import { BITS } from "./bits.ts";
import { BIT_FIELDS } from "./bit-fields.ts";
import { type Command, createCatalogue } from "./catalogue.ts";
import { CLIENTS } from "./clients.ts";
import { CLUSTER_MODE } from "./cluster-mode.ts";
import { COMBINED_VALUES } from "./combined-values.ts";
import { CONFIGURATION } from "./configuration.ts";
import { CONNECTION } from "./connection.ts";
import { DUMPS } from "./dump.ts";
import { runKeyCommand } from "./execute.ts";
import { wrongArity } from "./failures.ts";
import { HASHES } from "./hashes.ts";
import { INFO } from "./info.ts";
import { hasArity, type KeyCommand } from "./key-command.ts";
import { INSPECTION } from "./inspection.ts";
import { KEYS } from "./keys.ts";
import { MESSAGING } from "./messaging.ts";
import { MOVES } from "./moves.ts";
import { createOverlapOf } from "./overlap.ts";
import { hasSeveralKeys, type Plan } from "./plan.ts";
import { createScripting } from "./scripting.ts";
import { SERVER_COMMANDS } from "./server-commands.ts";
import { SET_MANY } from "./set-many.ts";
import { SETS } from "./sets.ts";
import { SET_ALGEBRA, SEVERAL_SETS } from "./several-sets.ts";
import { SNAPSHOT } from "./snapshot.ts";
import { STRINGS } from "./strings.ts";
import { abortedBy, createTransactions } from "./transactions.ts";
import { unknownCommand } from "./unsupported.ts";
import { WHOLE_DATABASE } from "./whole-database.ts";

export interface Commands {
  /** Starts the command, or queues it if a transaction is open. @throws Failure */
  run(client: Client, words: readonly Text[]): Started;
  /** @param isAlone whether the client has no other command in flight or waiting */
  readonly overlapOf: (client: Client, words: readonly Text[], isAlone: boolean) => Overlap;
  /** Whether the command must wait until a CLIENT PAUSE ends. */
  isHeld(client: Client, words: readonly Text[]): boolean;
}

/**
 * These words start lines of an HTTP request. A malicious web page can make a browser send such a request to this port, with
 * commands in its body, so the connection is closed as soon as one of them arrives.
 */
const HTTP: ReadonlySet<string> = new Set(["POST", "HOST:"]);

export function createCommands(host: Host): Commands {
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
    ...createTransactions({ commandOf, run: runNow }),
    ...createScripting(
      (words) => commandOf(words)?.key ?? null,
      (words) => commandOf(words) !== undefined,
    ),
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

  function isWrite(words: readonly Text[]): boolean {
    const command = commandOf(words);
    return command?.key?.kind === "write" || command?.plain?.isWrite === true;
  }

  /** Starts a command. A multi-key command runs atomically if the policy supports that, and otherwise key by key. */
  function start(
    client: Client,
    { name, key, plain }: Command,
    words: readonly Text[],
  ): Reply | Promise<Reply> {
    const { wallMs } = host.expiryClock.now();
    const apart = (): Reply | Promise<Reply> =>
      key === null
        ? plain.run(host, client, words)
        : runKeyCommand(host.databaseOf(client), key, words, wallMs, host);
    if (!host.batches.areAtomic) return apart();
    const run = (plan: Plan | null | undefined): Reply | Promise<Reply> => {
      if (!plan || !hasSeveralKeys(plan)) return apart();
      const split = (): Reply | Promise<Reply> => {
        // A script is never split across keys. It fails instead if it declares more than one key.
        if (!name.startsWith("EVAL")) admitSplit(host, plan);
        return apart();
      };
      return host.batches.run(client, plan, split, weightOf(words) + 16);
    };
    const plan =
      key === null ? plain.together?.(host, client, words, wallMs) : keyPlanOf(host, key, words, wallMs);
    return plan instanceof Promise ? plan.then(run) : run(plan);
  }

  function addToBatch(client: Client, name: string, key: KeyCommand, words: readonly Text[]): Started {
    const use = host.uses.of(name);
    use.calls++;
    try {
      const command = new BatchedCommand(host, client, name, key, words);
      host.batches.add(command);
      return command;
    } catch (error) {
      use.failures++;
      throw error;
    }
  }

  function runNow(client: Client, words: readonly Text[]): Reply | Promise<Reply> {
    const command = commandOf(words) as Command;
    const { key, name } = command;
    const { monoMs } = host.turns.now();
    const use = host.uses.of(name);
    use.calls++;
    if (key === null) host.replica?.commit();
    let startedMs: number;
    let reply: Reply | Promise<Reply>;
    try {
      reply = start(client, command, words);
    } catch (error) {
      use.failures++;
      throw error;
    } finally {
      startedMs = host.turns.tick().monoMs;
      use.totalMs += startedMs - monoMs;
    }
    if (reply instanceof Promise) {
      const noteEnd = (end: unknown): void => {
        if (end instanceof Error) use.failures++;
        use.totalMs += host.clock.now().monoMs - startedMs;
      };
      reply.then(noteEnd, noteEnd);
    }
    return reply;
  }

  /** @throws Failure if the command is unknown, has the wrong arity, or is not allowed in the connection's state */
  function check(client: Client, words: readonly Text[], command: Command | undefined): void {
    if (command === undefined) throw unknownCommand(words);
    const { arity } = command.key ?? command.plain;
    if (!hasArity(words, arity)) throw wrongArity(command.name);
    command.plain?.check?.(words);
    if (!client.isTrusted && command.plain?.isOpen !== true) {
      throw new Failure("NOAUTH Authentication required.");
    }
    const { protocol } = client.writer;
    if (protocol === 2 && command.plain?.isForSubscribers !== true && isSubscriber(client)) {
      const allowed =
        "only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context";
      const called = words.slice(0, command.plain?.hasSubcommands === true ? 2 : 1).map(wordOf);
      throw new Failure(`ERR Can't execute '${called.join("|").toLowerCase()}': ${allowed}`);
    }
  }

  function runOrQueue(client: Client, words: readonly Text[], command: Command | undefined): Started {
    if (command === undefined && HTTP.has(optionOf(words[0] ?? ""))) {
      client.kill();
      return new Several([]);
    }
    const { transaction } = client;
    try {
      check(client, words, command);
    } catch (error) {
      if (transaction !== null) transaction.hasFailed = true;
      if (command !== undefined) host.uses.of(command.name).refusals++;
      throw command?.name === "EXEC" ? abortedBy(client, error) : error;
    }
    client.lastCommand = command?.name ?? "";
    host.monitors.note(client, words);
    if (transaction === null && command?.plain?.isDeferred === true) return () => runNow(client, words);
    if (transaction === null && command?.key && host.batches.takes(client))
      return addToBatch(client, command.name, command.key, words);
    if (transaction === null || command?.plain?.isImmediate === true) return runNow(client, words);
    transaction.commands.push(words);
    return QUEUED;
  }

  return {
    run(client, words) {
      const command = commandOf(words);
      // EXEC counts too, because a transaction may contain CLIENT TRACKING ON.
      const mayTrack = client.tracker !== null || command?.name === "EXEC";
      if (!mayTrack || command?.name === "CLIENT") return runOrQueue(client, words, command);
      const endCommand = (): void => host.tracking.endCommand(client);
      // CLIENT CACHING applies only to the next command or transaction, whether that succeeds or fails.
      const endException = (): void => {
        if (client.tracker !== null && client.transaction === null) client.tracker.isException = false;
      };
      let reply: Started = null;
      try {
        reply = runOrQueue(client, words, command);
        return reply;
      } finally {
        if (reply instanceof Promise) reply.then(endCommand, endCommand);
        // A key command has already started its reads, and the next command may start before it ends, so reset the flag now.
        // Other commands may start their reads later.
        if (reply instanceof Promise && command?.key === null) reply.then(endException, endException);
        else endException();
      }
    },
    overlapOf: createOverlapOf(host, commandOf),
    isHeld({ transaction }, words) {
      const { kind } = host.pause;
      if (kind !== "write") return kind === "all";
      if (transaction === null) return isWrite(words);
      return commandOf(words)?.name === "EXEC" && transaction.commands.some(isWrite);
    },
  };
}
