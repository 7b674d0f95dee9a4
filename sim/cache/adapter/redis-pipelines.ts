/**
 * Sends pipelines and transactions to the server. The `pipeline-order` and `atomic-transactions` invariants
 * check the replies.
 */
import type { ServerCounts } from "../../../src/server/host.ts";
import type { Data, ResultKind } from "../../engine/contract/history.ts";
import type { OperationAnswer } from "../../engine/contract/workload.ts";
import type { RespValue } from "../../engine/wire/resp.ts";
import { API_NAMESPACE } from "../workload/api/api-call.ts";
import type { CacheRequest } from "../workload/cache-input.ts";
import {
  elementOf,
  type PipelineInput,
  type TimedOutput,
  type TransactionInput,
} from "../workload/redis-input.ts";
import type { RedisReply } from "./redis-client.ts";

/**
 * Sends the commands in one write, and appends their replies to `replies` until all have arrived, the
 * deadline passes or the connection fails. Resolves with `replies`.
 */
export type Send = (commands: readonly string[][], replies?: RedisReply[]) => Promise<RedisReply[]>;

const SCRIPT = `local replies = {}
for at, key in ipairs(KEYS) do
  replies[at] = ARGV[at] == "" and redis.call("GET", key) or ARGV[at] ~= "" and redis.call("APPEND", key, ARGV[at])
end
return replies`;

/**
 * The TTL that a transaction sets on its counter. The transaction then removes it again, so that the counter
 * never expires.
 */
const COUNTER_TTL_MS = 60_000;
const TIMED_SCRIPT = `local key = KEYS[1]
return {redis.call("INCR", key), redis.call("TIME"), redis.call("PEXPIRE", key, ARGV[1]),
  redis.call("PEXPIRETIME", key), redis.call("PERSIST", key)}`;

export const CHANNEL = "transactions";

const keysOf = ({ value, commands }: PipelineInput): string[] =>
  commands.map((_, at) => `${API_NAMESPACE} pipeline ${value} ${at}`);

function resultOf(reply: RedisReply | undefined): ResultKind {
  if (reply !== undefined && "text" in reply) return "ok";
  return reply === undefined || reply.error.startsWith("UNCERTAIN") ? "indeterminate" : "fail";
}

function codeOf(reply: RedisReply | undefined): string {
  return reply !== undefined && "error" in reply ? (reply.error.split(" ")[0] as string) : "no-reply";
}

/** @param subscribe returns the growing set of messages that a subscriber of `CHANNEL` has received */
export async function performSeveral(
  request: CacheRequest,
  send: Send,
  counts: Pick<ServerCounts, "failures">,
  subscribe: () => ReadonlySet<string>,
): Promise<OperationAnswer> {
  const { f, pipeline } = request;
  if (f === "transaction") {
    const input = request.input as TransactionInput;
    if (input.as === "publish") return writeAndPublish(request, send, subscribe());
    return (input.as.startsWith("timed-") ? readClock : transact)(request.key, input, send);
  }
  if (pipeline === undefined) return { result: "ok", output: null, error: null };
  const { value, commands } = pipeline;
  const keys = keysOf(pipeline);
  const replies: RedisReply[] = [];
  if (f === "pipeline") {
    // After a crash, report unanswered commands as "cut" (lost in the crash). If the server counted a
    // failure, leave their result unknown, because the error reply may have been lost.
    const { failures } = counts;
    request.results = (hasCrashed) =>
      keys.map((_, at) =>
        hasCrashed && at >= replies.length && counts.failures === failures ? "cut" : resultOf(replies[at]),
      );
  }
  await send(
    f === "pipeline"
      ? keys.map((key, at) => [commands[at] as string, key, value])
      : keys.toReversed().map((key) => ["GET", key]),
    replies,
  );
  const failed = keys.findIndex((_, at) => resultOf(replies[at]) !== "ok");
  if (failed >= 0)
    return { result: f === "pipeline" ? "indeterminate" : "fail", error: codeOf(replies[failed]) };
  const found = replies.map((reply) => "text" in reply && reply.text === value).toReversed();
  return { result: "ok", output: f === "pipeline" ? null : { of: value, found }, error: null };
}

async function transact(key: string, input: TransactionInput, send: Send): Promise<OperationAnswer> {
  const { value, as, steps } = input;
  const named = (name: string): string => `${API_NAMESPACE} transaction ${key} ${name}`;
  const keys = steps.map(([, list]) => named(list));
  // Every value starts with a space, which distinguishes it from an error among the replies of EXEC.
  const added = steps.map(([step], at) => (step === "r" ? "" : ` ${elementOf(input, at)}`));
  const queued =
    as === "rename"
      ? [
          ["SET", named("from"), ` ${value}`],
          ["RENAME", named("from"), named("to")],
          ["GET", named("to")],
        ]
      : keys.map((list, at) => (added[at] === "" ? ["GET", list] : ["APPEND", list, added[at] as string]));
  const commands =
    as === "script"
      ? [["EVAL", SCRIPT, String(keys.length), ...keys, ...added]]
      : [["MULTI"], ...queued, ["EXEC"]];
  const last = (await send(commands))[commands.length - 1];
  if (last === undefined || "error" in last) return { result: resultOf(last), error: codeOf(last) };
  const { items = [] } = last;
  const error = items.find((item) => typeof item === "string" && !/^(?: |OK$|ERR no such key)/.test(item));
  if (error !== undefined) return { result: "indeterminate", error: codeOf({ error: String(error) }) };
  const listOf = (item: RespValue = null): Data => (item === null ? [] : String(item).split(" ").slice(1));
  const output = steps.map(([step, list], at) => [
    step,
    list,
    step === "r" ? listOf(items[at]) : elementOf(input, at),
  ]);
  return { result: "ok", output: as === "rename" ? items : output, error: null };
}

async function readClock(key: string, { as }: TransactionInput, send: Send): Promise<OperationAnswer> {
  const counter = `${API_NAMESPACE} transaction ${key} timed`;
  const ttl = String(COUNTER_TTL_MS);
  const commands =
    as === "timed-script"
      ? [["EVAL", TIMED_SCRIPT, "1", counter, ttl]]
      : [
          ["MULTI"],
          ["INCR", counter],
          ["TIME"],
          ["PEXPIRE", counter, ttl],
          ["PEXPIRETIME", counter],
          ["PERSIST", counter],
          ["EXEC"],
        ];
  const last = (await send(commands))[commands.length - 1];
  if (last === undefined || "error" in last) return { result: resultOf(last), error: codeOf(last) };
  const [count, time, , expiryMs] = last.items ?? [];
  if (typeof count !== "number") return { result: "indeterminate", error: codeOf({ error: String(count) }) };
  const [seconds, micros] = time as RespValue[];
  const timeMs = Number(seconds) * 1000 + Number(micros) / 1000;
  return {
    result: "ok",
    output: { count, timeMs, expiryMs: Number(expiryMs) } satisfies TimedOutput,
    error: null,
  };
}

/**
 * Runs a transaction that writes and publishes. Records three results, however it ends: EXEC, the write, and
 * the message's delivery.
 */
async function writeAndPublish(
  request: CacheRequest,
  send: Send,
  received: ReadonlySet<string>,
): Promise<OperationAnswer> {
  const { value } = request.input as TransactionInput;
  const counter = `${API_NAMESPACE} transaction ${request.key} published`;
  const commands = [["MULTI"], ["PUBLISH", CHANNEL, value], ["INCR", counter], ["EXEC"]];
  const exec = (await send(commands))[commands.length - 1];
  if (exec === undefined) return { result: "indeterminate", error: codeOf(exec) };
  const count = "error" in exec ? exec.error : exec.items?.[1];
  const write = typeof count === "number" ? exec : { error: String(count) };
  const result = resultOf(write);
  request.results = () => [resultOf(exec), result, received.has(value) ? "ok" : "fail"];
  return result === "ok" ? { result, output: null, error: null } : { result, error: codeOf(write) };
}
