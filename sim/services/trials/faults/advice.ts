/**
 * Suggests the usual fix for each kind of partial failure, worded for the databases that the request uses.
 */
import type { CallProtocol } from "../../../engine/contract/call.ts";
import type { Kind } from "./rules.ts";

const OUTBOX =
  "store the work in the same transaction (an outbox), and let a worker repeat it until it is done";

export const PROVIDER_REPAIR =
  "store the intent first, call the provider with an idempotency key, and let a worker finish or undo what stays pending";

/** @param protocols the protocols of the backend calls that the request made */
export function repairOf(kind: Kind, protocols: readonly CallProtocol[]): string {
  const isSql = protocols.includes("postgres") || protocols.includes("mysql");
  const store = isSql ? "sql" : (["mongodb", "redis"] as const).find((each) => protocols.includes(each));
  const atomic = {
    sql: "one transaction for all writes",
    mongodb: "one document or one `session.withTransaction` for all writes",
    redis: "one script or one `MULTI` for all writes",
    other: "one transaction for all writes, or a single file that is replaced atomically by a rename",
  }[store ?? "other"];
  const once =
    store === "redis"
      ? "with `SET NX` in the same script as its effect"
      : "under a unique index in the same transaction as its effect";
  const rollback = protocols.includes("postgres")
    ? " PostgreSQL rolls a transaction back after an error, even if the program catches the error."
    : "";
  return {
    crash:
      "catch the call's error, including in promises that are not awaited, and listen for `error` on pools and their clients",
    hang: "send a response on every code path, including the `catch`, and release the connection in a `finally`",
    unreadable: `${atomic}, and release or replace the connection after an error`,
    stale: "a TTL on the cached value",
    "early-job": "enqueue the job only after the commit, or store it in the same transaction (an outbox)",
    unseen: "respond only after the commit",
    lost: `respond only after the commit, and do not swallow errors.${rollback} For background work: ${OUTBOX}`,
    incomplete: `${atomic}, and do not swallow errors; or ${OUTBOX}`,
    unfinished:
      "let a retried job resume its unfinished work; or give the work a lease, and let a cleanup job retry or fail it when the lease expires",
    twice: `store the id of the event, job or request ${once}, and send providers the same idempotency key with each attempt`,
    stuck:
      "claim idempotency keys and locks in the same transaction as the work, let them expire, or let a retry take over from a failed attempt",
    "half-done": atomic,
    repaired: atomic,
    "wrong-order":
      "store the time or version of the last event, and ignore older ones; or fetch the present state from the sender",
  }[kind];
}

export function startRepairOf(protocols: readonly CallProtocol[]): string {
  const locks: Partial<Record<CallProtocol, string>> = {
    postgres: "pg_advisory_lock",
    mysql: "GET_LOCK",
    mongodb: "a document with a fixed _id",
    redis: "SET NX",
  };
  const [, lock] = Object.entries(locks).find(([each]) => protocols.includes(each as CallProtocol)) ?? [];
  return `migrate and seed in one step before the replicas start, or under a lock that the others wait for${lock === undefined ? "" : ` (${lock})`}`;
}
