import type { LiveCall } from "./live-call.ts";

type Statement = Pick<LiveCall["request"], "protocol" | "summary" | "body">;

/** PostgreSQL's and MySQL's. */
const SQL_LOCK =
  /\bfor (?:no key )?update\b|\b(?:pg_(?:try_)?advisory_(?:xact_)?lock|get_lock) ?\(|^lock table|\blevel serializable\b/i;
const REDIS_LOCK = /^(?:WATCH|SETNX) |^SET .* NX\b/i;

/** Whether a call keeps others from changing what is read with it or after it, or makes their change a conflict. */
export function isLock({ request: { protocol, summary, body } }: { readonly request: Statement }): boolean {
  if (protocol === "redis") return REDIS_LOCK.test(summary);
  return (protocol === "postgres" || protocol === "mysql") && SQL_LOCK.test(`${summary} ${body ?? ""}`);
}
