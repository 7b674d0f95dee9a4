import type { TraceEvent } from "../../../engine/kernel/trace-sink.ts";
import { changeOf, nameOf, type MembersChange } from "../../../engine/contract/members.ts";
import type { Plan } from "../../../engine/contract/plan.ts";
import type { PageAbsence, PageChange } from "../page/payload.ts";

/** Lists the membership changes as the operator saw them, each from its first request until it completed. */
export function pageChanges(plan: Plan, events: readonly TraceEvent[], endUs: number): PageChange[] {
  const asked = events.filter(({ kind }) => kind === "operator.call" || kind === "operator.return");
  const { machines } = plan.cluster;
  let next = 0;
  return (plan.changes ?? []).flatMap((planned): PageChange[] => {
    // Membership changes run one after the other, so the next unread operator event belongs to this planned
    // change.
    const first = asked[next];
    if (first === undefined) return [];
    const change = changeOf(planned);
    while (next < asked.length && !isDone(asked[next])) next++;
    const done = asked[next++];
    return [
      {
        text: nameOf(change),
        machines: moved(change).map((machine) => machines.indexOf(machine)),
        startUs: first.timeUs,
        endUs: done?.timeUs ?? endUs,
        isDone: done !== undefined,
      },
    ];
  });
}

/** The periods in which each machine was not a cluster member: before it was added, and after it left. */
export function pageAbsences(plan: Plan, changes: readonly PageChange[], endUs: number): PageAbsence[] {
  const { machines, spares = [] } = plan.cluster;
  const since = new Map(spares.map((spare) => [spare, 0]));
  const absences: PageAbsence[] = [];
  const end = (name: string, atUs: number): void => {
    const startUs = since.get(name);
    if (startUs === undefined) return;
    absences.push({ machine: machines.indexOf(name), startUs, endUs: atUs });
    since.delete(name);
  };
  for (const [place, planned] of (plan.changes ?? []).entries()) {
    const made = changes[place];
    if (made?.isDone !== true) break;
    const { add, drain, remove } = changeOf(planned);
    for (const name of add) end(name, made.endUs);
    for (const name of [...drain, ...remove]) since.set(name, made.endUs);
  }
  // `end` deletes from the Map, which is safe during iteration.
  for (const name of since.keys()) end(name, endUs);
  return absences;
}

function moved({ add, drain, remove }: MembersChange): string[] {
  return [...add, ...drain, ...remove];
}

function isDone(event: TraceEvent | undefined): boolean {
  if (event?.kind !== "operator.return") return false;
  return (event.data as { readonly isDone?: unknown }).isDone === true;
}
