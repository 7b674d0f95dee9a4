import type { LiveCall } from "./live-call.ts";

type Statement = Pick<LiveCall["request"], "protocol" | "summary" | "body">;

/** Matches the locking statements of PostgreSQL and MySQL. */
const SQL_LOCK =
  /\bfor (?:no key )?update\b|\b(?:pg_(?:try_)?advisory_(?:xact_)?lock|get_lock) ?\(|^lock table|\blevel serializable\b/i;
const REDIS_LOCK = /^(?:WATCH|SETNX) |^SET .* NX\b/i;

/**
 * Whether the call takes a lock, either pessimistic (such as `FOR UPDATE`) or optimistic (such as `WATCH`).
 */
export function isLock({ request: { protocol, summary, body } }: { readonly request: Statement }): boolean {
  if (protocol === "redis") return REDIS_LOCK.test(summary);
  return (protocol === "postgres" || protocol === "mysql") && SQL_LOCK.test(`${summary} ${body ?? ""}`);
}
