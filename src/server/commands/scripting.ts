/**
 * EVAL and the other scripting commands. A whole script is atomic. It may use several keys only if the policy
 * can change them atomically. A script may be retried, so effects outside its keys are rejected. Each run
 * reads the clock once, after its keys have been read. A script that fails changes nothing.
 */
import type { Client } from "../client.ts";
import type { ServerHost } from "../host.ts";
import { Failure, OK, type Reply } from "../protocol/reply.ts";
import type { RunCommand, Script } from "../scripts/interpreter.ts";
import { sha1 } from "../digests.ts";
import { keyOf, optionOf, type Text, wordOf } from "../text.ts";
import { keyPlanOf } from "./batched-command.ts";
import type { Command } from "./catalogue.ts";
import { change, type CommandSources } from "./execute.ts";
import { wrongArity } from "./failures.ts";
import { hasArity } from "./key-command.ts";
import { countOf } from "./numbers.ts";
import { alwaysFailing, type PlainCommand, type PlainCommands } from "./plain-command.ts";
import { timeReply } from "./server-commands.ts";
import type { Plan, Slots } from "./plan.ts";
import { Slot } from "./slot.ts";
import { withSubcommands } from "./subcommands.ts";
import { unknownInScript } from "./unsupported.ts";

type CommandLookup = (words: readonly Text[]) => Command | undefined;

const SCRIPT_MANAGEMENT: PlainCommands = {
  FUNCTION: withSubcommands("FUNCTION", {
    // Functions cannot be loaded, so there is nothing to list or delete.
    LIST: { arity: -2, run: () => [] },
    FLUSH: { arity: -2, run: () => OK },
    LOAD: alwaysFailing(-3, "ERR this server has scripts but no functions; use EVAL or SCRIPT LOAD"),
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
    KILL: alwaysFailing(2, "NOTBUSY No scripts in execution right now."),
  }),
};

export function createScripting(commandOf: CommandLookup): PlainCommands {
  const evaluate: PlainCommand = {
    arity: -3,
    isWrite: true,
    keys: { first: 3, last: "counted", step: 1 },
    run(host, client, words) {
      const plan = planScript(commandOf, host, words, false);
      return plan instanceof Promise
        ? plan.then((found) => runPlan(host, client, found))
        : runPlan(host, client, plan);
    },
    together: (host, _client, words) => planScript(commandOf, host, words, host.batches.areAtomic),
  };

  return {
    EVAL: evaluate,
    EVAL_RO: { ...evaluate, isWrite: false },
    EVALSHA: evaluate,
    EVALSHA_RO: { ...evaluate, isWrite: false },
    ...SCRIPT_MANAGEMENT,
  };
}

/**
 * Implements `redis.call` for one run of a script, which may use PING, TIME and commands on its declared
 * keys.
 *
 * @param isReader whether write commands are rejected
 */
function commandsOn(
  commandOf: CommandLookup,
  slots: Slots,
  keys: ReadonlySet<string>,
  { expiryClock, random }: CommandSources,
  isReader: boolean,
): RunCommand {
  const now = expiryClock.now();
  const frozen: CommandSources = { expiryClock: { now: () => now }, random };
  return (words) => {
    const name = optionOf(words[0] as Text);
    if (name === "TIME") return timeReply(now.wallMs);
    if (name === "PING") {
      if (words.length > 2) throw wrongArity("ping");
      return words[1] ?? { status: "PONG" };
    }
    const command = commandOf(words)?.key ?? null;
    if (command === null) throw unknownInScript(words[0] as Text, commandOf(words) !== undefined);
    if (!hasArity(words, command.arity)) {
      throw new Failure("ERR Wrong number of args calling Redis command from script");
    }
    if (isReader && command.kind === "write") {
      throw new Failure("ERR Write commands are not allowed from read-only scripts.");
    }
    const plan = keyPlanOf(frozen, command, words, now.wallMs);
    if (plan.uses.some(({ key }) => !keys.has(key))) {
      throw new Failure("ERR Script attempted to access a non local key in a cluster node");
    }
    return plan.run(slots);
  };
}

function planScript(
  commandOf: CommandLookup,
  host: ServerHost,
  words: readonly Text[],
  areAtomic: boolean,
): Plan | Promise<Plan> {
  const count = countOf(words[2] as Text);
  if (count < 0) throw new Failure("ERR Number of keys can't be negative");
  if (count > words.length - 3) throw new Failure("ERR Number of keys can't be greater than number of args");
  const given = words.slice(3, 3 + count);
  const args = words.slice(3 + count);
  const keys = new Set(given.map(keyOf));
  if (keys.size > 1 && !areAtomic) {
    throw new Failure(
      "CROSSSLOT Keys in request don't hash to the same slot: a script can use one key here, so call it for each key",
    );
  }
  const name = optionOf(words[0] as Text);
  const source = words[1] as Text;
  const found = name.startsWith("EVALSHA")
    ? host.scripts.called(wordOf(source).toLowerCase())
    : host.scripts.keep(source);
  const mustRead = name.endsWith("_RO");
  const planIt = (script: Script): Plan => {
    if (mustRead && script.access === "writes") {
      throw new Failure("ERR Can not execute a script with write flag using *_ro command.");
    }
    const isReader = mustRead || script.access === "reads";
    const plan: Plan = {
      uses: Array.from(keys, (key) => ({ key, kind: isReader ? "read" : "write" })),
      run(slots) {
        const runCommand = commandsOn(commandOf, slots, keys, host, isReader);
        return script.run(given, args, (called) => {
          if ((commandOf(called)?.key?.kind ?? "write") !== "write")
            for (const use of plan.uses) use.isSeen = true;
          return runCommand(called);
        });
      },
    };
    return plan;
  };
  return found instanceof Promise ? found.then(planIt) : planIt(found);
}

/** Runs a prepared script as one atomic update of its only key. */
function runPlan(host: ServerHost, client: Client, plan: Plan): Reply | Promise<Reply> {
  const key = plan.uses[0]?.key;
  const runOn = (slot: Slot): Reply => plan.run({ of: () => slot, read: () => slot });
  if (key === undefined) return runOn(new Slot(undefined));
  const database = host.databaseOf(client);
  const { keyed } = database;
  const ran = change(database, key, runOn);
  if (keyed.invalidateKey === undefined) return ran;
  return ran.finally(() => {
    if (plan.uses[0]?.isSeen === true) keyed.invalidateKey?.(key);
  });
}
