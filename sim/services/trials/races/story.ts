/** The calls of a race that a finding shows, and the one that it blames. */
import type { Call, SourceLine } from "../../../engine/contract/call.ts";
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import { jsonOf } from "../../workloads/openapi/json.ts";
import { answersOf, hasFailed, holdKindOf, type Observation } from "../observation.ts";
import { patternOf } from "../orders.ts";
import { leavesOf } from "../outcome.ts";
import { inOrder, STEPS_MAX, uncutSummaryOf } from "../steps.ts";
import { oneSidedLock } from "./one-sided-lock.ts";
import type { Suspect } from "./verdict.ts";

const OBJECT_ID = /\{"\$oid":"[\da-f]{20}([\da-f]{4})"\}/g;
const LONG_ID = /\b(?:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{8}|[\da-f]{20})([\da-f]{4})\b/gi;

/** Secrets are hidden first: the end of one would no longer be recognized. */
export const withShortIds = (text: string): string =>
  text.replaceAll(OBJECT_ID, "…$1").replaceAll(LONG_ID, "…$1");

const lastNameOf = (path: string): string => path.replace(/\.\$\w+$/, "").replace(/.*\./, "");

/** With short ids, and with only these fields of a row that was read, if it has them and others. */
export function inShort(call: Call, fields: readonly string[]): Call {
  const { request, answer, protocol } = call;
  const brief = (text: string): string =>
    protocol === "mongodb" ? withShortIds(text).replaceAll(/"([\w$]+)":/g, "$1:") : withShortIds(text);
  const leaves = leavesOf(jsonOf(answer?.body ?? answer?.summary ?? ""));
  const names = fields.map(lastNameOf);
  const leavesWhere = (matches: (column: string, name: string) => boolean): typeof leaves =>
    leaves.flatMap(([path, value]) => {
      const name = names.find((each) => matches(lastNameOf(path), each));
      return name === undefined ? [] : [[name, value]];
    });
  const exact = leavesWhere((column, name) => column === name);
  // TypeORM selects the column `bio` as `User_bio`.
  const read =
    exact.length > 0 ? exact : leavesWhere((column, name) => column.replace(/^[^_]+_/, "") === name);
  const summary =
    read.length > 0 && read.length < leaves.length
      ? `{${read.map(([name, value]) => `"${name}":${JSON.stringify(value)}`).join()},…}`
      : answer?.summary;
  return {
    ...call,
    request: { ...request, summary: brief(uncutSummaryOf(request)) },
    answer: answer && { ...answer, summary: brief(summary ?? "") },
  };
}

/** The read that lacks the lock of the other request; or the call that failed; or else the last read whose result was no longer true when its request went on. */
export function blamedCall(all: readonly Call[], shown: readonly Call[], suspect: Suspect): Call | undefined {
  const { race, verdict } = suspect;
  const unlocked = oneSidedLock(all, suspect)?.read;
  if (unlocked?.source) return unlocked;
  const known = shown.filter(({ source }) => source !== null);
  const isOfError = !("difference" in verdict) && verdict.kind !== "double-grant";
  const failed = known.find(({ answer }) => answer?.isError === true && answer.status !== "NOSCRIPT");
  const held = heldCall(all, race.observation);
  if (held === undefined || held.source === null || (isOfError && failed !== undefined))
    return failed ?? known.at(-1);
  // Nothing has become stale between two writes, or without another request.
  if (held.access.writes.length > 0 || race.observation.order.kind === "delay") return held;
  const calls = inOrder(all.filter(({ from }) => from !== CLIENTS));
  const stale = staleReads(calls, held);
  const damaged = "difference" in verdict ? [patternOf(verdict.difference.table)] : [];
  const ofDamage = stale.filter(({ access }) => overlap(access.reads.map(patternOf), damaged));
  // The held read may be a middleware's, which only lets the other request catch up.
  return (
    ofDamage.findLast((call) => calls.indexOf(call) >= calls.indexOf(held)) ??
    stale.findLast(({ access }) => overlap(access.reads, held.access.reads)) ??
    ofDamage.at(-1) ??
    stale.at(-1) ??
    held
  );
}

/** For a race without calls: the line of the last write to the damaged file, or else to any file or to SQLite. */
export function diskWriteLine({ race: { observation }, verdict }: Suspect): SourceLine | undefined {
  const writes = (observation.diskWrites ?? []).filter(
    ({ activity, origin }) =>
      origin.stack.length > 0 && answersOf(observation).some(({ operation }) => operation === activity),
  );
  const file = "difference" in verdict ? verdict.difference.key.replaceAll(/^.*\/|"/g, "") : "";
  return (writes.findLast(({ request }) => request.summary.includes(file)) ?? writes.at(-1))?.origin.stack[0];
}

const overlap = (a: readonly string[], b: readonly string[]): boolean => a.some((name) => b.includes(name));

/** The reads of the held request that come before the first write to their table or key after the hold. */
function staleReads(calls: readonly Call[], held: Call): Call[] {
  const heldAt = calls.indexOf(held);
  return calls.filter(
    ({ activity, source, access: { reads, writes } }, at) =>
      activity === held.activity &&
      source !== null &&
      writes.length === 0 &&
      at < calls.findIndex(({ access }, index) => index > heldAt && overlap(access.writes, reads)),
  );
}

function heldCall(all: readonly Call[], { order, answers, calls }: Observation): Call | undefined {
  if ((order.kind !== "overlap" && order.kind !== "delay") || typeof order.at === "number") return undefined;
  const { kind, nth } = order.at;
  const operation = answers[order.kind === "overlap" ? order.first : 0]?.operation;
  const held = calls.filter((call) => call.activity === operation && holdKindOf(call) === kind)[nth];
  return all.find(({ sentAt }) => sentAt.order === held?.sentAt.order);
}

/** The calls in the order in which they were carried out. If there are many, those of tables that both requests use. */
export function chosenCalls(observation: Observation, all: readonly Call[]): Call[] {
  const own = all.filter(
    ({ from, isHousekeeping, id, transaction }) => from !== CLIENTS && !isHousekeeping && id !== transaction,
  );
  const decoded = own.filter(({ protocol }) => protocol !== "tcp");
  const made = decoded.length > 0 ? decoded : own;
  // Of a burst, one request that got somewhere stands for all.
  const failed = new Set(
    answersOf(observation)
      .filter(hasFailed)
      .map(({ operation }) => operation),
  );
  const { activity: example } = made.find(({ activity }) => failed.has(activity)) ?? {};
  const calls =
    observation.order.kind === "burst" ? made.filter(({ activity }) => activity === example) : made;
  const tablesOf = ({ access }: Call): readonly string[] => [...access.reads, ...access.writes];
  const written = (client: string): string[] =>
    calls.filter(({ activity }) => !activity.startsWith(client)).flatMap(({ access }) => access.writes);
  const isShared = (call: Call): boolean =>
    call.answer?.isError !== false ||
    tablesOf(call).some((table) => written(call.activity.charAt(0)).includes(table)) ||
    call.access.writes.some((table) =>
      calls.some((other) => other.activity !== call.activity && other.access.reads.includes(table)),
    );
  const shared = calls.filter(isShared);
  const distinct = [...new Map(shared.map((call) => [`${call.activity} ${call.kind}`, call])).values()];
  const chosen =
    [calls, shared, distinct].find(({ length }) => length > 0 && length <= STEPS_MAX) ??
    (distinct.length > 0 ? distinct : calls);
  return inOrder(chosen);
}
