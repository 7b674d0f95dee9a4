/**
 * Builds the report of a difference between instances: which instance had what data, for how long, and where
 * it keeps it.
 */
import { counted, listed } from "../../../engine/check/wording.ts";
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { type Damage, SCALES_OUT } from "../../../campaign/trials/trials.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import { MISSING } from "../outcome.ts";
import { settingText, type TrialFinding, trialFinding } from "../results.ts";
import { VALUE_LENGTH_MAX, withoutMiddle, withoutSharedItems } from "../steps.ts";
import type { TrialContext } from "../trial-context.ts";
import type { InstanceReply } from "./cluster.ts";
import { causeOf, type Difference, type StaleRead } from "./differences.ts";
import type { Duration } from "./duration.ts";
import { JOBS } from "./sequences.ts";
import { whereaboutsOf } from "./whereabouts.ts";
import { differingFields, viewOf, statusOf } from "./views.ts";

/** The requests and calls of the run with two instances. */
export interface Scene {
  /** All calls since the programs started. */
  readonly calls: readonly LiveCall[];
  readonly before: readonly PlanOperation[];
  readonly listeners: readonly InstanceReply[];
  readonly writes: readonly InstanceReply[];
  /** The index in `writes` of the request under test. Null when testing jobs. */
  readonly main: number | null;
  /** Set if the request under test is itself a read, so it cannot have caused the difference. */
  readonly onlyReads?: boolean;
}

const SHARE = "keep this state in the database or in Redis";
export const RULES: Readonly<Record<Difference["rule"], { damage: Damage; repairs: string }>> = {
  "refused-by-replica": {
    damage: "wrong response",
    repairs: `${SHARE}, or route each client to one instance`,
  },
  "accepted-by-replica": { damage: "wrong response", repairs: `${SHARE}, or tell all instances of a change` },
  "stale-replica": {
    damage: "stale read",
    repairs: `${SHARE}, tell all instances of a change, or let the copy expire`,
  },
  "lost-push": {
    damage: "stale read",
    repairs: "publish to all instances, as with Redis pub/sub, LISTEN and NOTIFY, or an adapter of socket.io",
  },
  "repeated-by-replica": {
    damage: "duplicate effect",
    repairs: "claim the work with a conditional update or a unique key, or leave it to one worker",
  },
};

export function findingOf(
  context: TrialContext,
  scene: Scene,
  difference: Difference,
  duration: Duration,
): TrialFinding {
  const { labelOf } = context;
  const { rule } = difference;
  const { writes, main, before } = scene;
  const exchanges = exchangesOf(scene, difference);
  const { source, note } = whereaboutsOf(context, scene.calls, exchanges, difference);
  const name = main === null ? JOBS : labelOf((writes[main] as InstanceReply).request.f);
  const ignored =
    "table" in difference
      ? difference.table
      : rule === "stale-replica" || difference.isRead
        ? labelOf(difference.got.request.f)
        : null;
  const [first = ""] = context.runner.site.machines;
  const width = Math.max(...exchanges.map(({ instance }) => instance.length));
  return trialFinding({
    invariant: SCALES_OUT,
    rule,
    ...RULES[rule],
    cause: causeOf(difference),
    summary: summaryOf(context, scene, difference, duration),
    source,
    steps: withoutMiddle([
      ...before.map(({ f }) => `${first.padEnd(width)}  ${labelOf(f)}`),
      ...exchanges.map(
        (each) => `${each.instance.padEnd(width)}  ${labelOf(each.request.f)} → ${statusOf(each)}`,
      ),
    ]),
    notes: [
      ...(rule === "stale-replica" ? valuesOf(context, difference) : []),
      ...(rule === "refused-by-replica" && context.runner.setup.length > 0
        ? [`The setup, with any login, went to ${first}.`]
        : []),
      ...(note === undefined ? [] : [note]),
    ],
    accept: settingText("scaleOut", ignored ?? name, ignored === null ? "accept" : "ignore"),
    operations: exchanges.slice(-3).map(({ operation }) => operation),
  });
}

/** The requests that lead to the difference, and the request that shows it. */
function exchangesOf({ writes, main, listeners, onlyReads }: Scene, difference: Difference): InstanceReply[] {
  if (main === null) return [...writes];
  const own = writes[main] as InstanceReply;
  if (difference.rule === "repeated-by-replica") return writes.slice(main, main + 2);
  if (difference.rule === "lost-push") return [...listeners, own];
  if (difference.rule === "stale-replica") return [own, difference.expected, difference.got];
  return [...writes.slice(0, onlyReads === true ? 0 : difference.after), difference.got];
}

function timeOf(ms: number): string {
  if (ms < 180_000) return `${Math.round(ms / 1000)} s`;
  return ms < 7_200_000
    ? counted(Math.round(ms / 60_000), "minute")
    : counted(Math.round(ms / 3_600_000), "hour");
}

function durationText({ end, seenMs, waitedMs }: Duration): string {
  const span =
    seenMs === 0 ? `less than ${timeOf(waitedMs)}` : `between ${timeOf(seenMs)} and ${timeOf(waitedMs)}`;
  if (end === "heals") return `The difference lasts ${span}.`;
  if (end === "expires") return `That lasts until the session or the data expires, ${span} later.`;
  if (end === "counter")
    return "A restart resets the number, so each process may be meant to count for itself.";
  return `It is still so after ${timeOf(waitedMs)}.`;
}

function summaryOf(
  { labelOf }: TrialContext,
  { writes, main, listeners, onlyReads }: Scene,
  difference: Difference,
  duration: Duration,
): string {
  const own = writes[main ?? 0] as InstanceReply;
  const after = `After ${labelOf(own.request.f)} on ${own.instance}`;
  if (difference.rule === "repeated-by-replica") {
    const { table, field, amount, expected } = difference;
    const what =
      field === null
        ? `"${table}" gets the same data ${amount} times`
        : `${field} in "${table}" changes by ${amount}`;
    const requests = listed([...new Set(writes.map(({ request }) => labelOf(request.f)))]);
    const when = main === null ? `In the ${timeOf(duration.waitedMs)} after` : "After";
    const usual = field !== null ? `by ${expected}` : expected === 1 ? "once" : `${expected} times`;
    return `Instances repeat each other's work. ${when} ${requests}, ${what}; with one instance, ${usual}.`;
  }
  const lasts = durationText(duration);
  if (difference.rule === "lost-push")
    return `${after}, a client that is connected to ${listeners[0]?.instance} does not get "${difference.table}"; with one instance it does. ${lasts}`;
  const { got, expected } = difference;
  const label = labelOf(got.request.f);
  if (difference.rule === "stale-replica")
    return `${after}, ${label} shows the change on ${expected.instance}, but not on ${got.instance}. ${lasts}`;
  const isOfMain = onlyReads !== true && difference.after > (main ?? 0);
  return `${isOfMain ? after : "With two instances"}, ${got.instance} answers ${label} with ${statusOf(got)}; a single instance answers with ${statusOf(expected)}. ${lasts}`;
}

/**
 * Describes the differing values. Hides secrets first, while they can still be recognized by field name and
 * full value.
 */
function valuesOf({ secrets }: TrialContext, { fields, got, expected }: StaleRead): string[] {
  const [stale, fresh] = [got, expected].map((each) => ({ ...each, body: secrets.hideIn(each.body) })) as [
    InstanceReply,
    InstanceReply,
  ];
  const short = (text = ""): string => shortened(text, VALUE_LENGTH_MAX);
  return differingFields(stale, fresh)
    .filter((name) => fields.includes(name))
    .slice(0, 2)
    .map((name) => {
      const valueIn = (each: InstanceReply): string => viewOf(each).get(name) ?? MISSING;
      const values = withoutSharedItems({ got: valueIn(stale), expected: [valueIn(fresh)] });
      return `On ${expected.instance}, ${short(name)} is ${short(values.expected[0])}; on ${got.instance} it is ${short(values.got)}.`;
    });
}
