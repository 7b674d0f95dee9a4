/**
 * MULTI and EXEC. What concerns one key is done in one step; of several keys each is changed by itself, side by side, and others may
 * see some of them changed before the rest.
 */
import type { Client, Transaction, Watched } from "../client.ts";
import type { Host } from "../host.ts";
import { Failure, NO_LIST, OK, type Reply } from "../protocol/reply.ts";
import { keyOf, optionOf, type Text } from "../text.ts";
import { planOf, type Planned, runTogether } from "./execute.ts";
import { failureOf } from "./failures.ts";
import type { KeyCommand } from "./key-command.ts";
import type { PlainCommands } from "./plain-command.ts";
import type { Slot } from "./slot.ts";

export interface Runner {
  /** Null for a command that is not on keys. */
  keyCommandOf(words: readonly Text[]): KeyCommand | null;
  run(client: Client, words: readonly Text[]): Reply | Promise<Reply>;
}

/** EXEC itself cannot be run: its commands never will be. */
export function abortedBy(client: Client, problem: unknown): Failure {
  client.transaction = null;
  client.watched.clear();
  const reason = failureOf(problem).message.replace(/^ERR /, "");
  return new Failure(`EXECABORT Transaction discarded because of: ${reason}`);
}

function takeTransaction(client: Client, name: string): Transaction {
  const { transaction } = client;
  if (transaction === null) throw new Failure(`ERR ${name} without MULTI`);
  client.transaction = null;
  return transaction;
}

function plannedOf(command: KeyCommand, words: readonly Text[], nowMs: number): Planned {
  try {
    return planOf(command, words, nowMs);
  } catch (error) {
    const failure = failureOf(error);
    return { parts: [], join: () => failure };
  }
}

/** Each command counts as if it had come by itself. Those that are not on keys are counted where they are run. */
function countEach(
  { counts, uses }: Host,
  commands: readonly (readonly Text[])[],
  replies: readonly Reply[],
  runner: Runner,
): void {
  for (const [place, words] of commands.entries()) {
    const reply = replies[place];
    const hasFailed = reply instanceof Failure;
    if (hasFailed) {
      counts.failures++;
      uses.noteError(reply.message);
    }
    if (runner.keyCommandOf(words) === null) continue;
    const use = uses.of(optionOf(words[0] as Text));
    use.calls++;
    if (hasFailed) use.failures++;
  }
}

/** These have nothing to do with keys, so they run behind the commands on keys around them, which stay one step. */
const POSTPONED: ReadonlySet<string> = new Set(["PING", "ECHO", "TIME", "PUBLISH", "SPUBLISH", "UNWATCH"]);

/** In the order in which they came, as far as anybody could tell: what is between two others on keys waits for them. */
async function runAll(
  host: Host,
  client: Client,
  commands: readonly (readonly Text[])[],
  runner: Runner,
): Promise<Reply> {
  const replies: Reply[] = [];
  const { wallMs } = host.clock.now();
  let planned: Planned[] = [];
  /** Runs the commands before that place that have no reply yet: first those on keys, together. */
  const runBefore = async (end: number): Promise<void> => {
    const ofKeys = planned.length === 0 ? [] : await runTogether(host.keysOf(client), planned);
    planned = [];
    let next = 0;
    for (const words of commands.slice(replies.length, end)) {
      try {
        const isOnKeys = runner.keyCommandOf(words) !== null;
        replies.push(isOnKeys ? (ofKeys[next++] as Reply) : await runner.run(client, words));
      } catch (error) {
        replies.push(failureOf(error));
      }
    }
  };
  for (const [place, words] of commands.entries()) {
    const command = runner.keyCommandOf(words);
    if (command !== null) planned.push(plannedOf(command, words, wallMs));
    else if (!POSTPONED.has(optionOf(words[0] as Text))) await runBefore(place + 1);
  }
  await runBefore(commands.length);
  countEach(host, commands, replies, runner);
  return replies;
}

/** Others have changed what was watched. */
class Overtaken extends Error {}

/** Runs them if the key that was watched is as it was. */
async function runWatched(
  host: Host,
  client: Client,
  commands: readonly (readonly Text[])[],
  runner: Runner,
): Promise<Reply> {
  const [{ database, key, version }, ...others] = [...client.watched.values()] as [Watched];
  const { wallMs } = host.clock.now();
  const planned = commands.map((words) => {
    const command = runner.keyCommandOf(words);
    return command === null ? null : plannedOf(command, words, wallMs);
  });
  const isOne = planned.every((each) => each !== null && each.parts.every((part) => part.key === key));
  if (others.length > 0 || !isOne || client.database !== database) {
    throw new Failure("CROSSSLOT a transaction can watch one key, and then concerns that key alone");
  }
  const guard = (slot: Slot): void => {
    if (slot.version !== version) throw new Overtaken();
  };
  try {
    const replies = await runTogether(host.keysOf(client), planned as Planned[], guard);
    countEach(host, commands, replies, runner);
    return replies;
  } catch (error) {
    if (error instanceof Overtaken) return NO_LIST;
    throw error;
  }
}

/** For a transaction that does nothing. */
async function lookAgain(host: Host, { watched }: Client): Promise<Reply> {
  for (const { database, key, version } of watched.values()) {
    if ((await versionOf(host, database, key)) !== version) return NO_LIST;
  }
  return [];
}

async function versionOf(host: Host, database: number, key: string): Promise<string | null> {
  const found = await host.keyedOf(database).lookup(key);
  if (found.status === "unavailable") throw found.error;
  return found.status === "hit" ? found.version : null;
}

export function createTransactions(runner: Runner): PlainCommands {
  return {
    WATCH: {
      arity: -2,
      keys: { first: 1, last: -1, step: 1 },
      isImmediate: true,
      async run(host, { database, transaction, watched }, [, ...keys]) {
        if (transaction !== null) throw new Failure("ERR WATCH inside MULTI is not allowed");
        for (const key of keys.map(keyOf)) {
          const place = `${database} ${key}`;
          // What was there when it was watched first is what counts.
          if (!watched.has(place))
            watched.set(place, { database, key, version: await versionOf(host, database, key) });
        }
        return OK;
      },
    },
    UNWATCH: {
      arity: 1,
      run(_host, { watched }) {
        watched.clear();
        return OK;
      },
    },
    MULTI: {
      arity: 1,
      isImmediate: true,
      run(_host, client) {
        if (client.transaction !== null) throw new Failure("ERR MULTI calls can not be nested");
        client.transaction = { commands: [], hasFailed: false };
        return OK;
      },
    },
    DISCARD: {
      arity: 1,
      isImmediate: true,
      run(_host, client) {
        takeTransaction(client, "DISCARD");
        client.watched.clear();
        return OK;
      },
    },
    EXEC: {
      arity: 1,
      isImmediate: true,
      run(host, client) {
        const { commands, hasFailed } = takeTransaction(client, "EXEC");
        if (hasFailed) {
          client.watched.clear();
          throw new Failure("EXECABORT Transaction discarded because of previous errors.");
        }
        if (client.watched.size === 0) return runAll(host, client, commands, runner);
        const ended =
          commands.length === 0 ? lookAgain(host, client) : runWatched(host, client, commands, runner);
        return ended.finally(() => client.watched.clear());
      },
    },
  };
}
