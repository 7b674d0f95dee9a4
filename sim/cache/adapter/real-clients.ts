/** Executes client operations against a real server process. */
import { readsInsteadOfComparing } from "../../engine/contract/history.ts";
import { createNodeSockets } from "../../../src/cluster/node-sockets.ts";
import type { OperationAnswer, OperationRequest } from "../../engine/contract/workload.ts";
import { type AskRedis, ConnectionLost, createRedisClient, type RedisReply } from "./redis-client.ts";
import { answerOf, wordsOf } from "./redis-operations.ts";
import type { CacheAnswer, CacheRequest } from "../workload/cache-input.ts";

/** @param port where the server listens on 127.0.0.1 */
export function createRealClients(port: number): (request: OperationRequest) => Promise<OperationAnswer> {
  const sockets = createNodeSockets();
  /**
   * Idle connections. Each concurrent client needs its own, because the server handles a connection's
   * commands in order.
   */
  const idle: AskRedis[] = [];
  return async function performOverNetwork(given) {
    const request = given as CacheRequest;
    const words = wordsOf(request, true) ?? changingWordsOf(request);
    const ask = idle.pop() ?? createRedisClient(sockets, port);
    try {
      const reply = await ask(...words);
      idle.push(ask);
      return "error" in reply ? answerOf(request, reply) : answerOfChange(request, reply);
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      const isOpen = error.wasSent && request.kind !== "get";
      return { result: isOpen ? "indeterminate" : "fail", error: "connection-lost" };
    }
  };
}

/** Whether the server on this port responds to PING, which it does once its node has joined the cluster. */
export function isAnswering(port: number): Promise<boolean> {
  return createRedisClient(
    createNodeSockets(),
    port,
  )("PING").then(
    (reply) => "text" in reply,
    () => false,
  );
}

/**
 * Builds the command for a conditional operation. Values are unique, so a client can compare values in place
 * of versions.
 */
function changingWordsOf(request: CacheRequest): readonly string[] {
  const { kind, key, value, ttlMs, expected = null } = request;
  if (kind === "touch") return ttlMs === null ? ["PERSIST", key] : ["PEXPIRE", key, String(ttlMs)];
  if (readsInsteadOfComparing(request)) return ["GET", key];
  const expiry = ttlMs === null ? [] : ["PX", String(ttlMs)];
  const comparison = expected === null ? ["NX"] : ["IFEQ", expected];
  const condition = kind === "compareAndSet" ? [...comparison, "GET"] : [];
  return ["SET", key, value ?? "", ...condition, ...expiry];
}

function answerOfChange(request: CacheRequest, reply: RedisReply & { text: string | null }): CacheAnswer {
  const { kind, expected = null } = request;
  const { text } = reply;
  const done = { result: "ok", value: null, error: null } as const;
  if (kind === "get") return { ...done, value: text, version: text };
  if (kind === "touch") return { ...done, effect: text === "1" ? "touched" : "found" };
  if (kind !== "compareAndSet") return done;
  return !readsInsteadOfComparing(request) && text === expected
    ? { ...done, effect: "wrote", version: request.value }
    : { ...done, value: text, effect: "found", version: text };
}
