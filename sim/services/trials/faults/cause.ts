/**
 * Identifies a partial failure by its rule, the class of its fault, and the tables and columns that it
 * damages.
 */
import { causeText } from "../../../campaign/trials/trial-cause.ts";
import { namelessText } from "../../../engine/shrink/signature.ts";
import type { RowChange } from "../outcome.ts";
import { breaksSomething, endsProcess, type Fault, FAULTS } from "./points.ts";
import { LENGTH_MAX, tablesOf } from "./summary.ts";
import type { Suspect, FaultVerdict } from "./verdict.ts";

/** @param name the name of the request or job, used only if no table is damaged */
export function causeOf(suspect: Suspect, name: string): string {
  const { attempt, verdict } = suspect;
  if (!verdict.isFailure || verdict.stage.seen.crash !== null) return routeCauseOf(suspect, name);
  const places = damagedRows(verdict).flatMap(placesOf);
  return causeText(`${verdict.rule} after ${classOf(attempt.fault)}`, places.length > 0 ? places : [name]);
}

/**
 * Identifies a finding by its request and kind of damage, or by its crash message. Used for warnings, crashes
 * and older reports.
 */
export function routeCauseOf({ verdict }: Suspect, name: string): string {
  const { crash } = verdict.stage.seen;
  if (crash !== null) return `crash: ${namelessText(crash.slice(-LENGTH_MAX.row)).slice(-LENGTH_MAX.value)}`;
  // Treat these kinds of damage as one cause, since different faults lose the same data in different ways.
  const isLoss = ["lost", "incomplete", "half-done", "repaired"].includes(verdict.kind);
  if (!verdict.isFailure && isLoss) return `${name}: without ${tablesOf(verdict.stage.diff.missing)}`;
  return `${name}: ${["lost", "unfinished"].includes(verdict.kind) ? "incomplete" : verdict.kind}`;
}

/**
 * Groups faults by the repair that they need: a `catch` can compensate for a failed call, but not for a kill.
 */
function classOf(fault: Fault | null): string {
  if (fault === null || FAULTS[fault].column === "redelivery") return "a redelivery";
  if (endsProcess(fault)) return "a kill";
  return breaksSomething(fault) ? "a failed call" : "a delay";
}

function damagedRows({ kind, stage: { diff } }: FaultVerdict): readonly RowChange[] {
  if (kind === "hang" || kind === "unreadable") return [];
  if (kind === "twice") return diff.doubled;
  return diff.missing.length > 0 ? diff.missing : diff.extra;
}

/** Names what a row change affects: the table for an insert or a deletion, or the columns for an update. */
function placesOf({ table, before, after }: RowChange): string[] {
  if (before === null || after === null) return [table];
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((field) => before.get(field) !== after.get(field))
    .map((field) => `${table}.${field}`);
}
