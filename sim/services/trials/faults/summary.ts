/** Summarizes the consequence of a fault in one sentence. */
import type { Call } from "../../../engine/contract/call.ts";
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import { hasHung, statusText } from "../observation.ts";
import { placeOf } from "../steps.ts";
import type { Wording } from "../trial-context.ts";
import { type Attempt, firstAnswerOf, hasAllTables, lastAnswerOf, missingRouteIn } from "./attempt.ts";
import type { EffectDiff, Left } from "./effect-diff.ts";
import { type Fault, isMail } from "./points.ts";
import { clearestOf } from "./stuck-values.ts";
import { kindOf, type Suspect, type FaultVerdict } from "./verdict.ts";

export const LENGTH_MAX = { row: 110, value: 60, call: 50 };

const FAULT_TEXTS: Readonly<Record<Fault, (call: string) => string>> = {
  error: (call) => `${call} fails`,
  deadlock: (call) => `${call} loses a conflict over a lock`,
  "lost-request": (call) => `the connection breaks before ${call}`,
  "lost-answer": (call) => `the answer to ${call} is lost`,
  slow: (call) => `the answer to ${call} takes 12 s`,
  "slow-worker": (call) => `${call} comes after the commit`,
  "slow-commit": (call) => `${call} is slow`,
  kill: (call) => `the process is killed after ${call}`,
  "kill-before": (call) => `the process is killed before ${call}`,
  sigterm: (call) => `the process gets SIGTERM at ${call}`,
  "webhook-twice": (call) => `the webhook ${call} is delivered twice`,
  "webhook-late": (call) => `the webhook ${call} comes after the next one`,
};

export const tablesOf = (rows: readonly Left[]): string =>
  [...new Set(rows.map(({ table }) => table))].join(", ");

export function stuckText({ stuck }: EffectDiff): string {
  const { table, field, value = "" } = clearestOf(stuck) ?? {};
  return `${table}.${field} stays ${shortened(value, LENGTH_MAX.value)}`;
}

function callText({ from, to, request }: Pick<LiveCall, "from" | "to" | "request">): string {
  const { kind, protocol, access } = request;
  if (from === CLIENTS) return "the response";
  if (protocol === "tcp" && isMail({ request })) return "the mail";
  if (protocol === "disk")
    return `the ${shortened(request.summary.replace(" ", kind.startsWith("transaction") ? " in " : " of "), LENGTH_MAX.call)}`;
  if (protocol !== "postgres" && protocol !== "mysql")
    return protocol.startsWith("http")
      ? `${shortened(kind, LENGTH_MAX.call)} to ${to}`
      : shortened(kind, LENGTH_MAX.call);
  const verb = (/\w+/.exec(kind)?.[0] ?? "").toLowerCase();
  const [table] = [...(access?.writes ?? []), ...(access?.reads ?? [])];
  const link = { insert: "into", select: "from", delete: "from" }[verb] ?? "of";
  return table === undefined ? `the ${verb}` : `the ${verb === "with" ? "statement" : verb} ${link} ${table}`;
}

/**
 * Builds a warning's text, which also determines its id. It omits the failed call, so a request gets only one
 * warning.
 */
export function warningText(suspect: Suspect, wording: Wording): string {
  const { fault } = suspect.attempt;
  const route = missingRouteIn(suspect.verdict.stage.seen);
  const advice =
    route === undefined
      ? ""
      : ` It calls ${route}, which the stub of that provider lacks: add that route to get a verdict.`;
  return summaryOf(suspect, fault === null ? "" : "After a fault, ", wording) + advice;
}

function summaryOf(
  { attempt, verdict: { kind, stage } }: Suspect,
  when: string,
  { labelOf }: Wording,
): string {
  const { fault, identity, retry } = attempt;
  const answer = firstAnswerOf(attempt);
  const name = labelOf(answer.request.f);
  const { missing, rows, doubled, extra } = stage.diff;
  const again = retry === null ? null : lastAnswerOf(retry);
  const repeat =
    identity === "event"
      ? "a second delivery"
      : `a retry${identity === "key" ? " with the same idempotency key" : ""}`;
  const isOfRetry = stage === retry;
  switch (kind) {
    case "crash":
      return `${when}${when === "" ? `${name} comes again, and ` : ""}${stage.seen.crash}`;
    case "hang":
      return `${when}${hasHung(answer) ? name : `the next ${name}`} is never answered.`;
    case "unreadable":
      return `${when}reads keep failing after ${name}.`;
    case "stale":
      return `${when}reads do not show what ${name} has stored.`;
    case "early-job":
      return when.startsWith("When")
        ? `${name} triggers background work before its transaction commits, so that work is lost (${tablesOf([...missing, ...extra])}). The work succeeds only w${when.slice(1, -2)}.`
        : `${name} hands work over before its commit, and loses it (${tablesOf([...missing, ...extra])}).`;
    case "unseen":
      return `${when}${name} answers ${answer.status} first, and its client does not see its own write.`;
    case "lost":
    case "incomplete": {
      const what =
        kind === "lost"
          ? "has no effect"
          : `a part of its effect is lost (${tablesOf(missing.length > 0 ? missing : extra)})`;
      return isOfRetry
        ? `${when}${repeat} of ${name} gets ${again?.status}, but ${what}.`
        : `${when}${name} answers ${answer.status}, but ${what}.`;
    }
    case "unfinished":
      return `${when}${name} answers ${(again ?? answer).status}, but its work never ends: ${stuckText(stage.diff)}.`;
    case "twice":
      return fault === null || isOfRetry
        ? `${when}${when === "" ? `A${repeat.slice(1)}` : repeat} of ${name} takes effect again, in ${tablesOf(doubled)}.`
        : `${when}${name} takes effect twice, in ${tablesOf(doubled)}.`;
    case "stuck": {
      const how = attempt.first.diff.extent === "recorded" ? "records a failure" : "has no effect";
      return `${when}${name} ${how}, but ${repeat} keeps getting ${statusText(again ?? answer)}.`;
    }
    case "half-done": {
      const accepted =
        retry !== null && hasAllTables(retry.diff)
          ? `, which ${repeat} leaves behind`
          : `, and ${repeat} does not repair that`;
      const end = again && (again.isAccepted ? accepted : `, and ${repeat} gets ${statusText(again)}`);
      const how = stage.diff.extent === "recorded" ? "records a failure, but keeps" : "leaves only";
      return `${when}${name} ${how} a part of its effect (${tablesOf(rows)})${end ?? ""}.`;
    }
    case "repaired":
      return `${when}${name} leaves only a part of its effect (${tablesOf(rows)}), until it is retried.`;
    case "wrong-order":
      return `${when === "" ? `Two events of ${name} arrive in the wrong order, and` : when.trimEnd()} the older one wins, in ${tablesOf([...missing, ...extra])}.`;
  }
}

/**
 * Returns a prefix such as `When the insert into orders (orders.js:12) fails, `, or an empty string if there
 * was no fault.
 */
function faultText({ fault, hit }: Attempt, target: Call | undefined): string {
  const place = target?.source ? ` (${placeOf(target)})` : "";
  return fault === null || hit === null ? "" : `When ${FAULT_TEXTS[fault](callText(hit) + place)}, `;
}

export function requestSummary(suspect: Suspect, target: Call | undefined, wording: Wording): string {
  const when = faultText(suspect.attempt, target);
  const name = wording.labelOf(firstAnswerOf(suspect.attempt).request.f);
  const isCrash = suspect.verdict.kind === "crash" && when !== "";
  return summaryOf(suspect, isCrash ? `${when.slice(0, -2)} in ${name}, ` : when, wording);
}

export function jobSummary({ attempt, verdict }: Suspect, target: Call, name: string): string {
  const { seen, diff } = verdict.stage;
  const harms: Partial<Record<FaultVerdict["kind"], string | null>> = {
    crash: seen.crash,
    twice: `the ${name} takes effect twice, in ${tablesOf(diff.doubled)}.`,
    unfinished: `the ${name} never ends its work: ${stuckText(diff)}.`,
    stale: `reads do not show what the ${name} has stored.`,
  };
  const loss = `the ${name} loses a part of its effect (${tablesOf([...diff.missing, ...diff.extra])}).`;
  return faultText(attempt, target) + (harms[kindOf(verdict)] ?? loss);
}
