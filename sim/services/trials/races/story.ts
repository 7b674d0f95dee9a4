/** The calls of a race that a finding shows, and the one that it blames. */
import type { Call } from "../../../engine/contract/call.ts";
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import { jsonOf } from "../../workloads/openapi/json.ts";
import { answersOf, hasFailed, holdKindOf, type Observation } from "../observation.ts";
import { leavesOf } from "../outcome.ts";
import { inOrder, STEPS_MAX, uncutSummaryOf } from "../steps.ts";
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

/** The call that failed; or else the last read whose result was no longer true when its request went on. */
export function blamedCall(
  all: readonly Call[],
  shown: readonly Call[],
  { race, verdict }: Suspect,
): Call | undefined {
  const known = shown.filter(({ source }) => source !== null);
  const isOfError = !("difference" in verdict) && verdict.kind !== "double-grant";
  const failed = known.find(({ answer }) => answer?.isError === true && answer.status !== "NOSCRIPT");
  const held = heldCall(all, race.observation);
  if (held === undefined || held.source === null || (isOfError && failed !== undefined))
    return failed ?? known.at(-1);
  // The other request may be late, so that this one reads again before anything has changed.
  const calls = inOrder(all.filter(({ from }) => from !== CLIENTS));
  const isOnSameTable = (tables: readonly string[]): boolean =>
    tables.some((table) => held.access.reads.includes(table));
  const later = calls.slice(calls.indexOf(held));
  const writeAt = later.findIndex(({ access }) => isOnSameTable(access.writes));
  const isStale = ({ activity, access, source }: Call): boolean =>
    activity === held.activity && source !== null && isOnSameTable(access.reads);
  return later.slice(0, Math.max(0, writeAt)).findLast(isStale) ?? held;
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
