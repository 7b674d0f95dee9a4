/** Says what a race is in the user's terms: the requests, their calls with their source lines, the damage, and the usual repairs. */
import type { Call, SourceLine } from "../../../engine/contract/call.ts";
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import { type Damage, NO_RACES } from "../../../engine/contract/trials.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import { finishCalls, type LiveCall, waitingLines } from "../../calls/live-call.ts";
import { type Answer, answersOf, hasFailed, type Observation } from "../observation.ts";
import { type Difference, LONG_SETTLE_MS, type Suspect, type Verdict } from "./verdict.ts";
import { counted } from "../../../engine/check/wording.ts";
import { renamed } from "../aliases.ts";
import type { TrialContext, TrialFinding, Wording } from "../trial-context.ts";
import { evidenceOf } from "../evidence.ts";
import { pairName } from "../settings.ts";
import {
  inOrder,
  stepLines,
  STEPS_MAX,
  VALUE_LENGTH_MAX,
  withoutMiddle,
  withoutSharedItems,
} from "../steps.ts";

const LOCK = "a lock that is taken before the read (SELECT … FOR UPDATE)";
const CONDITION = "a conditional update (UPDATE … WHERE with the check in it, then look at the row count)";
const UNIQUE = "a unique index";

const REPAIRS: Readonly<Record<Verdict["kind"], string>> = {
  "both-accepted": `${UNIQUE}, ${CONDITION}, or ${LOCK}. A transaction alone is not enough below SERIALIZABLE`,
  "lost-update": `one statement that changes only what it must (SET n = n + 1), a version column that the update checks, or ${LOCK}`,
  "repeated-effect": `${UNIQUE} with an upsert, an idempotency key that is stored before the work, or ${LOCK}`,
  "duplicate-value": `a sequence, or ${UNIQUE} with a retry`,
  orphan: "a foreign key, or a lock on the parent in both requests",
  "stale-read": "a version in the key of the cached value, a lease for each refill, or a short TTL",
  leak: "keep what belongs to a request in its own object or in AsyncLocalStorage, never in a module or a singleton",
  deadlock: "take locks in one order, such as by id, or retry the transaction",
  hang: "use the transaction's own connection for every query in it, take locks in one order, and give each wait a timeout",
  crash: "catch the error of the call that failed, also in work that nobody awaits",
  "server-error": "answer a conflict with 409, or retry it",
  "partial-effect": "one transaction for all writes of the request",
  "other-state": `one transaction with ${LOCK}`,
};
const DAMAGES: Readonly<Record<Verdict["kind"], Damage>> = {
  "both-accepted": "inconsistent data",
  "lost-update": "lost data",
  "repeated-effect": "duplicate effect",
  "duplicate-value": "inconsistent data",
  orphan: "inconsistent data",
  "stale-read": "stale read",
  leak: "exposed data",
  deadlock: "wrong response",
  hang: "outage",
  crash: "crash",
  "server-error": "wrong response",
  "partial-effect": "inconsistent data",
  "other-state": "inconsistent data",
};
const DELAY_REPAIR = "hand work over only after the commit, or store it in the same transaction (an outbox)";

/** One sentence without ids, so that it is the same for all pairs of these operations. */
export function warningText(suspect: Suspect, { labelOf }: Wording): string {
  return summaryOf(suspect, ({ request }) => labelOf(request.f));
}

export function findingOf(suspect: Suspect, wording: TrialContext): TrialFinding {
  const { verdict, race } = suspect;
  const { observation } = race;
  const answers = answersOf(observation);
  const calls = finishCalls(observation.calls, wording.secrets);
  const nameOf = ({ operation, request }: Answer): string => {
    const sent = observation.calls.find(
      ({ from, activity }) => from === CLIENTS && activity === operation,
    )?.request;
    const [path] = [...(sent?.access?.reads ?? []), ...(sent?.access?.writes ?? [])];
    const label = wording.labelOf(request.f);
    // All operations of GraphQL have one path.
    const hasPath = sent?.protocol === "http" && !/^(?:query|mutation) /.test(label);
    return hasPath ? `${sent.kind.split(" ")[0]} ${path}` : label;
  };
  const difference = "difference" in verdict && verdict.kind !== "stale-read" ? verdict.difference : null;
  const name = pairName(answers.map(({ request }) => wording.labelOf(request.f)));
  const ignore =
    difference === null || observation.effects.length === 0
      ? ""
      : `, or { ignore: [${JSON.stringify(difference.table)}] } for the whole table`;
  const shown = chosenCalls(observation, calls);
  const waiting = verdict.kind === "hang" ? waitingLinesIn(observation) : [];
  const source = waiting.at(-1) ?? suspectCallIn(shown, suspect)?.source;
  return {
    invariant: NO_RACES,
    rule: verdict.kind,
    damage: DAMAGES[verdict.kind],
    evidence: evidenceOf(observation, (table) => !wording.isIgnored(table), shown),
    summary: summaryOf(suspect, nameOf),
    ...(source && { source: { file: source.file, line: source.line } }),
    steps: withoutMiddle(stepLines(shown, ({ activity }) => activity.charAt(0))),
    notes: [
      ...damageOf(suspect, wording),
      `Usual repairs: ${observation.order.kind === "delay" ? DELAY_REPAIR : REPAIRS[verdict.kind]}.`,
      `To accept it, add to the machine file: races: { accept: [${JSON.stringify(name)}] }${ignore}.`,
    ],
    operations: (observation.order.kind === "burst" ? answers.filter(hasFailed).slice(0, 1) : answers).map(
      ({ operation }) => operation,
    ),
  };
}

const statusText = ({ status }: Answer): string => (status === 0 ? "no answer" : String(status));

function summaryOf({ verdict, race, controls }: Suspect, nameOf: (answer: Answer) => string): string {
  const { order, crash } = race.observation;
  const answers = answersOf(race.observation);
  const [a, b = a] = answers as [Answer, Answer?];
  const both =
    order.kind === "burst"
      ? `${order.count} ${nameOf(a)} at once`
      : order.kind === "delay"
        ? `${nameOf(a)} with one slow call`
        : nameOf(a) === nameOf(b)
          ? `Two ${nameOf(a)}`
          : `${nameOf(a)} and ${nameOf(b)}`;
  const got =
    order.kind === "delay"
      ? `got ${a.status}`
      : a.status === b.status
        ? `both got ${statusText(a)}`
        : `got ${statusText(a)} and ${statusText(b)}`;
  const overlap = order.kind === "overlap" ? `${both} overlap` : both;
  const failed = answers.filter(hasFailed);
  const failures = `${failed.length === 1 ? "one" : failed.length} got ${statusText(failed[0] ?? a)}`;
  switch (verdict.kind) {
    case "both-accepted": {
      const refusals = controls.orders.flatMap(({ observation }) =>
        answersOf(observation).filter(({ isAccepted }) => !isAccepted),
      );
      const statuses = new Set(refusals.map(({ status }) => (status < 400 ? "an error" : status)));
      return `${both} ${got}. One after the other, the second gets ${[...statuses].join(" or ")}.`;
    }
    case "lost-update":
      return `${both} ${got}, but ${order.kind === "delay" ? "a part of its work is" : "an acknowledged change is"} lost.`;
    case "repeated-effect":
      return `${both} ${got}, and did twice what they do once when one follows the other.`;
    case "duplicate-value":
      return `${both} both got the same ${verdict.field}, ${shortened(verdict.value, VALUE_LENGTH_MAX)}. One after the other, each gets its own.`;
    case "orphan":
      return `${both} ${got}, and left a row behind that neither order does.`;
    case "stale-read":
      return `${overlap}, and reads still show the old state ${LONG_SETTLE_MS / 1000} s later.`;
    case "leak":
      return `${both} of different users overlap, and one user gets the data of the other.`;
    case "deadlock":
      return `${both} deadlock in the database, and ${failures}.`;
    case "hang":
      return `${both} block each other: ${failures} after ${Math.round((failed[0] ?? a).tookMs / 1000)} s.`;
    case "crash":
      return `${overlap}, and ${crash}`;
    case "server-error":
      return `${overlap}, and ${failures} without an effect. One after the other, neither does.`;
    case "partial-effect":
      return `${overlap}, and one is refused but leaves a part of its effect.`;
    case "other-state":
      return `${both} ${got}, and left ${verdict.difference.table} as neither order does.`;
  }
}

function damageOf({ verdict, race }: Suspect, { labelOf }: Wording): string[] {
  const asSent = new Map([...race.observation.aliases].map(([now, first]) => [String(first), now]));
  const value = (text: string): string => shortened(renamed(text, asSent), VALUE_LENGTH_MAX);
  const usually = ({ expected }: Difference, verb: string): string => {
    const values = [...new Set(expected)].map(value);
    const when =
      race.observation.order.kind === "delay"
        ? "without the delay"
        : expected.length > 1 && values.length === 1
          ? "in either order"
          : "one after the other";
    return `${when} it ${verb} ${values.join(" or ")}.`;
  };
  if (verdict.kind === "leak")
    return [
      `${labelOf(verdict.answer.request.f)} of user ${verdict.answer.request.user ?? 1} shows ${value(JSON.stringify(verdict.value))}, which only the other user has sent.`,
    ];
  if (verdict.kind === "hang") return openTransactionsIn(race.observation);
  if (!("difference" in verdict)) return [];
  const difference = withoutSharedItems(verdict.difference);
  const { key, field, got } = difference;
  const table = labelOf(difference.table);
  if (verdict.kind === "stale-read")
    return [`In ${table}, ${field || "the body"} is ${value(got)}; ${usually(difference, "is")}`];
  if (field === "") return [`${table} has a mixture of both requests.`];
  if (table.endsWith("/") && key !== "" && field !== null)
    return [`In ${key}, ${field.replace(/^content\./, "")} is ${value(got)}; ${usually(difference, "is")}`];
  if (key === "" && field !== null)
    return [`In the new row of ${table}, ${field} is ${value(got)}; ${usually(difference, "is")}`];
  if (key === "")
    return [`${table} has ${got} new ${got === "1" ? "row" : "rows"}; ${usually(difference, "has")}`];
  return [
    `In ${table}, ${field === null ? "" : `${field} of `}row ${value(key)} is ${value(got)}; ${usually(difference, "is")}`,
  ];
}

/** The last call of each transaction that is open and has no statement under way. */
function idleTransactionsIn({ calls }: Observation): LiveCall[] {
  const lastCalls = new Map(
    calls.flatMap((call) => (call.transaction === null ? [] : [[call.transaction, call] as const])),
  );
  return [...lastCalls.values()].filter(({ request, end }) => request.edge !== "end" && end !== null);
}

function waitingLinesIn(observation: Observation): readonly SourceLine[] {
  const [idle] = idleTransactionsIn(observation);
  const begin = observation.calls.find(({ transaction }) => transaction === idle?.transaction);
  return begin === undefined ? [] : waitingLines(begin);
}

function openTransactionsIn(observation: Observation): string[] {
  const idle = idleTransactionsIn(observation);
  const lines = waitingLinesIn(observation).map(({ file, line }) => `${file}:${line}`);
  const where = lines.length === 0 ? "" : ` The first waits at ${lines.join(", from ")}.`;
  return idle.length === 0
    ? []
    : [
        `${counted(idle.length, "transaction")} stayed open without a statement under way, as when each waits for a second connection of the pool.${where}`,
      ];
}

/** The call that failed; or else the one after which a request was held, and whose result was no longer true when it went on. */
function suspectCallIn(calls: readonly Call[], { race }: Suspect): Call | undefined {
  const { order } = race.observation;
  const known = calls.filter(({ source }) => source !== null);
  const at = order.kind === "overlap" || order.kind === "delay" ? order.at : undefined;
  const client = order.kind === "overlap" && order.first === 1 ? "B" : "A";
  const isHeld = ({ activity, kind }: Call): boolean =>
    typeof at === "object" && activity.startsWith(client) && kind === at.kind;
  return known.find(({ answer }) => answer?.isError === true) ?? known.find(isHeld) ?? known.at(-1);
}

/** The calls in the order in which they were carried out. If there are many, those of tables that both requests use. */
function chosenCalls(observation: Observation, all: readonly Call[]): Call[] {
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
