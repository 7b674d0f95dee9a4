/**
 * Session timeouts. PGlite has no signals and cannot tell its clients apart, so our protocol server enforces
 * them.
 */
import { message, type Problem, rowsOf } from "../wire.ts";
import type { Ask } from "./session-settings.ts";

const ending = (code: string, reason: string): Problem => ({
  severity: "FATAL",
  code,
  text: `terminating connection due to ${reason} timeout`,
});

export const TIMEOUT_ERRORS = {
  statement_timeout: { code: "57014", text: "canceling statement due to statement timeout" },
  lock_timeout: { code: "55P03", text: "canceling statement due to lock timeout" },
  idle_in_transaction_session_timeout: ending("25P03", "idle-in-transaction"),
  idle_session_timeout: ending("57P05", "idle-session"),
  transaction_timeout: ending("25P04", "transaction"),
} satisfies Record<string, Problem>;

export type TimeoutName = keyof typeof TIMEOUT_ERRORS;
/** Timeout values in milliseconds. A timeout that is 0 or missing is disabled. */
export type Timeouts = Readonly<Partial<Record<TimeoutName, number>>>;

const NAMES = Object.keys(TIMEOUT_ERRORS);
const UNITS_MS: Readonly<Record<string, number>> = {
  us: 0.001,
  s: 1000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** @param settings pairs of a name and a value such as `5s`. If a name repeats, the last value wins. */
export function timeoutsOf(settings: readonly (readonly [string, string])[]): Timeouts {
  return Object.fromEntries(
    settings
      .filter(([name]) => NAMES.includes(name))
      .map(([name, text]) => [
        name,
        Number.parseFloat(text) * (UNITS_MS[text.replace(/^[\d.\s]+/, "")] ?? 1),
      ]),
  );
}

/**
 * Reads the timeouts without disturbing the client: `SHOW` takes no snapshot, and a named statement leaves
 * the unnamed one alone.
 */
export function readTimeouts(ask: Ask): Timeouts {
  const own = "simulator";
  const questions = NAMES.flatMap((name) => [
    message("P", own, `show ${name}`, Buffer.alloc(2)),
    message("B", own, own, Buffer.alloc(6)),
    message("E", own, 0),
    message("C", `P${own}`),
    message("C", `S${own}`),
  ]);
  const rows = rowsOf(ask(...questions, message("S")));
  return timeoutsOf(NAMES.map((name, index) => [name, rows[index]?.[0] ?? "0"]));
}
