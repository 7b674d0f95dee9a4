/**
 * Finds the source line behind a difference between instances. It only explains a finding, and does not
 * affect the verdict.
 */
import { listed } from "../../../engine/check/wording.ts";
import type { SourceLine } from "../../../engine/contract/call.ts";
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import { finishCalls, type LiveCall } from "../../calls/live-call.ts";
import { basename } from "../../nodejs/host/paths.ts";
import { writesTo } from "../faults/points.ts";
import { sentCallOf } from "../observation.ts";
import type { TrialContext } from "../trial-context.ts";
import type { InstanceReply } from "./cluster.ts";
import type { Difference } from "./differences.ts";
import { variablesOf } from "./module-state.ts";

type Place = Pick<SourceLine, "file" | "line">;

interface Whereabouts {
  readonly source?: Place | undefined;
  readonly note?: string;
}

/** The maximum number of suspected variables to name. A longer list would not help the user. */
const VARIABLES_MAX = 3;

const at = (place: Place | undefined): string => (place ? ` at ${basename(place.file)}:${place.line}` : "");

/**
 * Finds the source line behind a difference. @param exchanges the requests, of which the last shows the
 * difference
 */
export function whereaboutsOf(
  { secrets }: TrialContext,
  calls: readonly LiveCall[],
  exchanges: readonly InstanceReply[],
  difference: Difference,
): Whereabouts {
  const sourceOf = (call: LiveCall | undefined) =>
    (call && finishCalls([call], secrets)[0]?.source) ?? undefined;
  if (difference.rule === "repeated-by-replica") {
    const own = calls.filter(({ from, request }) => from !== CLIENTS && writesTo(request, difference.table));
    const [source, instances] = [sourceOf(own.at(-1)), [...new Set(own.map(({ from }) => from))].sort()];
    return { source, ...(instances.length > 1 && { note: `${listed(instances)} each do it${at(source)}.` }) };
  }
  const last = exchanges.at(-1) as InstanceReply;
  const own = calls.filter(({ activity }) => activity === last.operation);
  const load = difference.rule === "lost-push" ? undefined : lastLoad(calls, own, exchanges);
  const served = own.find(({ from }) => from === CLIENTS)?.servedAt?.[0];
  const used = variablesOf(last.lines);
  const elsewhere = new Set(
    exchanges
      .filter(({ instance }) => instance !== last.instance)
      .flatMap(({ lines }) => variablesOf(lines).map(at)),
  );
  const shared = used.filter((each) => elsewhere.has(at(each)));
  const variables = [shared, used].find(({ length }) => length > 0 && length <= VARIABLES_MAX) ?? [];
  const local = exchanges.flatMap(({ instance, effects }) =>
    effects.filter(({ machine }) => machine === instance && instance !== last.instance),
  )[0];
  const notes = [
    load &&
      `${last.instance} has read ${listed(load.request.access?.reads ?? [])}${at(sourceOf(load))}, and does not read it again.`,
    variables.length > 0 &&
      `The request uses ${listed(variables.map((each) => `\`${each.name}\`${at(each)}`))}, which each process keeps in its memory.`,
    local &&
      `${local.machine} has written "${local.table}" to its own disk. If your instances share a volume, they may not differ.`,
  ].filter((each) => typeof each === "string");
  return {
    source: variables[0] ?? sourceOf(load) ?? (difference.rule === "lost-push" ? served : undefined),
    ...(notes.length > 0 && { note: notes.join(" ") }),
  };
}

/**
 * Finds where the instance loaded stale data: its last read of a table that another instance later wrote, if
 * never reread.
 */
function lastLoad(
  calls: readonly LiveCall[],
  own: readonly LiveCall[],
  exchanges: readonly InstanceReply[],
): LiveCall | undefined {
  const { instance } = exchanges.at(-1) as InstanceReply;
  const others = new Set(
    exchanges.filter((each) => each.instance !== instance).map(({ operation }) => operation),
  );
  const writes = calls.filter(({ from, activity }) => from !== CLIENTS && others.has(activity));
  const readNow = new Set(own.flatMap(({ request }) => request.access?.reads ?? []));
  const unread = new Set(
    writes.flatMap(({ request }) => request.access?.writes ?? []).filter((table) => !readNow.has(table)),
  );
  // Accept only a read made for an earlier request of the same kind, or outside any request, as at startup.
  return calls.findLast(
    ({ from, activity, sentAt, request: { access } }) =>
      from === instance &&
      sentAt.order < (writes[0]?.sentAt.order ?? 0) &&
      access?.writes.length === 0 &&
      access.reads.some((table) => unread.has(table)) &&
      [undefined, own[0]?.request.kind].includes(sentCallOf(calls, activity)?.request.kind),
  );
}
