/** The Redis protocol, RESP2 and RESP3. */
import { exists, getKeyIndexes, hasFlag } from "@ioredis/commands";
import type { CallAnswer, DatabaseAction } from "../../../engine/contract/call.ts";
import { isRandom, isSecret } from "../../../engine/text/secret-names.ts";
import type { Secrets } from "../../../engine/text/secrets.ts";
import type { Reading } from "../../../engine/wire/input.ts";
import { readResp, respCommand, type RespValue as Value } from "../../../engine/wire/resp.ts";
import {
  type Decoder,
  type PendingCall,
  type Request,
  type Substituter,
  success,
  withBody,
} from "../../wire/decoder.ts";
import { bytesText, isWord } from "../../wire/values.ts";

const HOUSEKEEPING = /^(?:AUTH|HELLO|CLIENT|SELECT|PING|INFO|QUIT|COMMAND|READONLY|CLUSTER|SCRIPT)$/;
const ACTIONS: Readonly<Record<string, DatabaseAction>> = {
  MULTI: { isControl: true, begins: true },
  EXEC: { isControl: true, ends: "commit" },
  DISCARD: { isControl: true, ends: "rollback" },
  RESET: { ends: "rollback" },
  LPUSH: { write: "append" },
  LPUSHX: { write: "append" },
  RPUSH: { write: "append" },
  RPUSHX: { write: "append" },
  XADD: { write: "append" },
};
const SUBSCRIPTION = /^[ps]?(?:un)?subscribe$/;
const SCRIPT_LENGTH_MAX = 24;

export const decodeResp: Decoder = (conversation) => {
  const { client, server, secrets } = conversation;
  conversation.substituter = failRedis;
  /**
   * The pending commands. `channels` counts outstanding replies, because Redis confirms a subscription once
   * per channel.
   */
  const waiting: {
    readonly exchange: PendingCall;
    readonly name: string;
    args: string[];
    channels: number;
  }[] = [];

  function* commands(): Reading {
    for (;;) {
      const value = yield* readResp(client, { textOf: bytesText });
      if (!Array.isArray(value)) throw new RangeError("a command is a list");
      const [name = "", ...args] = value.map(String);
      const exchange = conversation.ask(commandOf(name.toLowerCase(), args, secrets));
      waiting.push({ exchange, name: name.toLowerCase(), args, channels: args.length });
    }
  }

  function* replies(): Reading {
    let isSubscribed = false;
    for (;;) {
      const type = (yield* server.peek()).toString("latin1", 0, 1);
      const value = yield* readResp(server, { textOf: bytesText });
      const [next] = waiting;
      const list = Array.isArray(value) ? value : [];
      const event = String(list[0] ?? "push");
      const mayBePushed: boolean = type === ">" || isSubscribed;
      if (SUBSCRIPTION.test(event) && (mayBePushed || next?.name === event)) {
        isSubscribed = type !== ">" && list[2] !== 0;
        if (next?.name !== event || --next.channels > 0) continue;
      } else if (type === ">" || next === undefined || (isSubscribed && event.endsWith("message"))) {
        conversation.oneWay("server", { protocol: "redis", kind: event, summary: [value].flat().join(" ") });
        continue;
      }
      if (!"+-!".includes(type)) noteRead(next.name, next.args, value, secrets);
      const reply = replyOf(type, value, secrets);
      const isMiss = value === null && !setsMissingKey(next.name, next.args);
      waiting.shift()?.exchange.answer(isMiss ? { ...reply, noChange: "no-match" } : reply);
    }
  }

  return { client: commands(), server: replies() };
};

function commandOf(command: string, args: string[], secrets: Secrets): Request {
  const name = command.toUpperCase();
  const places = exists(command) ? getKeyIndexes(command, args) : [];
  const keys = places.flatMap((at) => args[at] ?? []);
  const isLogin = name === "AUTH" || name === "ACL" || name === "HELLO";
  const words = args.map((word, at) => {
    if (isLogin) return at > 0 || name === "AUTH" ? secrets.add(word) : word;
    if (places.includes(at)) return word;
    // A value does not always follow its key directly, as in `SETEX user:1:token 60 VALUE` or
    // `HSET tokens FIELD VALUE`.
    const isValue = /^P?SETEX$/.test(name) ? at === 2 : at > (places[0] ?? at) && isRandom(word);
    const isOfSecretKey = isValue && isSecret(keys[0] ?? "", word);
    return isOfSecretKey || isNamedSecret(args, at) ? secrets.add(word) : word;
  });
  const [script = ""] = words;
  const brief = name.startsWith("EVAL")
    ? [`"${script.trim().slice(0, SCRIPT_LENGTH_MAX)}…"`, ...words.slice(1)]
    : words;
  return {
    protocol: "redis",
    kind: keys[0] === undefined ? name : `${name} ${keyPattern(keys[0])}`,
    summary: [name, ...brief].join(" "),
    body: [name, ...words].join(" "),
    access:
      keys.length > 0 && (name === "WATCH" || hasFlag(command, "readonly"))
        ? { reads: keys, writes: [] }
        : { reads: [], writes: keys },
    isHousekeeping: HOUSEKEEPING.test(name),
    action: ACTIONS[name],
  };
}

/**
 * Whether the command returns the old value of a key that it sets, so that nil does not mean that it has done
 * nothing.
 */
function setsMissingKey(command: string, args: readonly string[]): boolean {
  const options = command === "set" ? args.slice(2).map((option) => option.toUpperCase()) : [];
  return command === "getset" || (options.includes("GET") && !options.includes("XX"));
}

/** Generalizes a key to a pattern: `item:book` becomes `item:*`. */
function keyPattern(key: string): string {
  const [prefix = "", ...rest] = key.split(":");
  return rest.length > 0 && isWord(prefix) ? `${prefix}:*` : "*";
}

/**
 * Whether the item follows a key or field with a secret's name. Numbers are not secrets, but fencing tokens
 * or TTLs.
 */
function isNamedSecret(list: readonly Value[], at: number): boolean {
  const [name, value] = [list[at - 1], list[at]];
  return (
    typeof name === "string" &&
    typeof value === "string" &&
    !/[\s{]/.test(name) &&
    [name, ...name.split(":")].some((part) => isSecret(part, value))
  );
}

/**
 * Registers the result of `GET user:1:token` or `HGET user:1 token` as a secret, since it may have been
 * written before the run.
 */
function noteRead(command: string, args: readonly string[], reply: Value, secrets: Secrets): void {
  if (!/^(?:get(?:del|ex|set)?|h?mget|hget|[lr]pop|lrange|smembers)$/.test(command)) return;
  for (const value of [reply].flat())
    if (typeof value === "string" && args.some((name) => isSecret(name, value))) secrets.add(value);
}

function replyOf(type: string, value: Value, secrets: Secrets): CallAnswer {
  if (value === null) return success("nil");
  if (Array.isArray(value)) {
    function hide(each: Value, at: number, list: Value[]): Value {
      if (Array.isArray(each)) return each.map(hide);
      return isNamedSecret(list, at) ? secrets.add(String(each)) : each;
    }
    const body = JSON.stringify(value.map(hide));
    return withBody("array", body);
  }
  const text = String(value);
  if ("+-!".includes(type)) return { status: text.split(" ")[0] ?? "", summary: text, isError: type !== "+" };
  return withBody(type === ":" ? "integer" : "string", text);
}

const failRedis: Substituter = (bytes, _error, { kind }) => {
  if (bytes.toString("latin1", 0, 1) !== "*") return null;
  const [command = ""] = kind.toLowerCase().split(" ");
  const text =
    !exists(command) || !hasFlag(command, "denyoom")
      ? "LOADING Redis is loading the dataset in memory"
      : "OOM command not allowed when used memory > 'maxmemory'.";
  return { request: Buffer.from(respCommand(["EVAL", `return redis.error_reply("${text}")`, "0"])) };
};
