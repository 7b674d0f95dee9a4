/**
 * Scripts on one key: the whole script is one change of it, made in one step, whoever else writes. It may run more than once, so time
 * stands still in it, and what it does elsewhere is refused. A script that fails changes nothing.
 */
import type { Client } from "../client.ts";
import type { Host } from "../host.ts";
import { Failure, OK, type Reply } from "../protocol/reply.ts";
import type { RunCommand, Script } from "../scripts/interpreter.ts";
import { sha1 } from "../digests.ts";
import { keyOf, optionOf, type Text, wordOf } from "../text.ts";
import { change, planOf } from "./execute.ts";
import { wrongArity } from "./failures.ts";
import { hasArity, type KeyCommand } from "./key-command.ts";
import { countOf } from "./numbers.ts";
import type { PlainCommand, PlainCommands } from "./plain-command.ts";
import { timeReply } from "./server-commands.ts";
import type { Slot } from "./slot.ts";
import { withSubcommands } from "./subcommands.ts";
import { unknownInScript } from "./unsupported.ts";

export function createScripting(
  keyCommandOf: (words: readonly Text[]) => KeyCommand | null,
  isCommand: (words: readonly Text[]) => boolean,
): PlainCommands {
  /**
   * What a script can do: commands on its one key, PING, and ask for the time.
   *
   * @param isReader it may not change the key
   */
  function commandsOn(
    slot: Slot | null,
    key: string | null,
    nowMs: number,
    random: () => number,
    isReader: boolean,
  ): RunCommand {
    return (words) => {
      const name = optionOf(words[0] as Text);
      if (name === "TIME") return timeReply(nowMs);
      if (name === "PING") {
        if (words.length > 2) throw wrongArity("ping");
        return words[1] ?? { status: "PONG" };
      }
      const command = keyCommandOf(words);
      if (command === null) throw unknownInScript(words[0] as Text, isCommand(words));
      if (!hasArity(words, command.arity)) {
        throw new Failure("ERR Wrong number of args calling Redis command from script");
      }
      if (isReader && command.kind === "write") {
        throw new Failure("ERR Write commands are not allowed from read-only scripts.");
      }
      const { parts, join } = planOf(command, words, nowMs, random);
      if (slot === null || parts.some((part) => part.key !== key)) {
        throw new Failure("ERR Script attempted to access a non local key in a cluster node");
      }
      return join(parts.map(({ work }) => work(slot)));
    };
  }

  function run(
    host: Host,
    client: Client,
    words: readonly Text[],
    findScript: () => Script | Promise<Script>,
  ): Reply | Promise<Reply> {
    const count = countOf(words[2] as Text);
    if (count < 0) throw new Failure("ERR Number of keys can't be negative");
    if (count > words.length - 3)
      throw new Failure("ERR Number of keys can't be greater than number of args");
    const keys = words.slice(3, 3 + count);
    const args = words.slice(3 + count);
    const [key = null, ...others] = new Set(keys.map(keyOf));
    // Each key is changed by itself.
    if (others.length > 0) {
      throw new Failure(
        "CROSSSLOT Keys in request don't hash to the same slot: a script can use one key here, so call it for each key",
      );
    }
    const found = findScript();
    const mustRead = optionOf(words[0] as Text).endsWith("_RO");
    const runIt = (script: Script): Reply | Promise<Reply> => {
      if (mustRead && script.access === "writes") {
        throw new Failure("ERR Can not execute a script with write flag using *_ro command.");
      }
      const { wallMs } = host.expiryClock.now();
      const isReader = mustRead || script.access === "reads";
      let hasRead = false;
      const runOn = (slot: Slot | null): Reply => {
        const runCommand = commandsOn(slot, key, wallMs, host.random, isReader);
        return script.run(keys, args, (called) => {
          hasRead ||= (keyCommandOf(called)?.kind ?? "write") !== "write";
          return runCommand(called);
        });
      };
      if (key === null) return runOn(null);
      const database = host.databaseOf(client);
      const { keyed } = database;
      const ran = change(database, key, runOn);
      if (keyed.giveUp === undefined) return ran;
      return ran.finally(() => {
        if (hasRead) keyed.giveUp?.(key);
      });
    };
    return found instanceof Promise ? found.then(runIt) : runIt(found);
  }

  const kind = { arity: -3, isWrite: true, keys: { first: 3, last: "counted", step: 1 } } as const;
  const evaluate: PlainCommand = {
    ...kind,
    run: (host, client, words) => run(host, client, words, () => host.scripts.keep(words[1] as Text)),
  };
  const evaluateKept: PlainCommand = {
    ...kind,
    run: (host, client, words) =>
      run(host, client, words, () => host.scripts.called(wordOf(words[1] as Text).toLowerCase())),
  };

  return {
    EVAL: evaluate,
    EVAL_RO: { ...evaluate, isWrite: false },
    EVALSHA: evaluateKept,
    EVALSHA_RO: { ...evaluateKept, isWrite: false },
    FUNCTION: withSubcommands("FUNCTION", {
      // None can be loaded, so there is nothing to list or to delete.
      LIST: { arity: -2, run: () => [] },
      FLUSH: { arity: -2, run: () => OK },
      LOAD: {
        arity: -3,
        run() {
          throw new Failure("ERR this server has scripts but no functions; use EVAL or SCRIPT LOAD");
        },
      },
    }),
    SCRIPT: withSubcommands("SCRIPT", {
      LOAD: {
        arity: 3,
        run({ scripts }, _client, [, , source = ""]) {
          scripts.keep(source);
          return sha1(source);
        },
      },
      EXISTS: {
        arity: -3,
        run: ({ scripts }, _client, [, , ...names]) =>
          Promise.all(names.map(async (name) => Number(await scripts.has(wordOf(name).toLowerCase())))),
      },
      FLUSH: {
        arity: -2,
        async run({ scripts }, _client, [, , option, ...more]) {
          if (more.length > 0 || (option !== undefined && !/^A?SYNC$/.test(optionOf(option)))) {
            throw new Failure("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
          }
          await scripts.clear();
          return OK;
        },
      },
      KILL: {
        arity: 2,
        run() {
          throw new Failure("NOTBUSY No scripts in execution right now.");
        },
      },
    }),
  };
}
