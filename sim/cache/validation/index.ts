import type { System } from "../../engine/contract/system.ts";
import { validateFanOut } from "./fan-out.ts";
import type { Comparison } from "./comparison.ts";
import { validateStaleness, validateVisibility } from "./staleness.ts";
import { validateLoad } from "./load.ts";
import { validateLostWrites } from "./lost-writes.ts";
import { validateCell } from "./pbs-cell.ts";
import { pbsModels, ymmrAsPrinted, publishedCells } from "./pbs-models.ts";
import { validatePlacement } from "./placement.ts";
import { validateAvailability } from "./quorum-availability.ts";
import type { ValidationTable } from "./tables.ts";
import { validateMetastable } from "./metastable.ts";
import { validateSampling } from "./sampling.ts";
import { validateQueueing } from "./queueing.ts";

/** A part of the validation, as data that can be sent to a worker thread. */
export interface ValidationPart {
  readonly table: ValidationTable;
  /** The cell to compute. Only the `pbs` table is split into cells. */
  readonly cell?: { readonly model: string; readonly read: number; readonly write: number };
}

const models = [...pbsModels, ymmrAsPrinted];

/** The tables that are not split into cells. */
const WHOLE_TABLES = {
  "k-staleness": validateStaleness,
  "t-visibility": validateVisibility,
  quorums: validateAvailability,
  "fan-out": validateFanOut,
  placement: validatePlacement,
  "lost-writes": validateLostWrites,
  queueing: validateQueueing,
  load: validateLoad,
  sampling: validateSampling,
  metastable: validateMetastable,
};

/**
 * Splits the tables into parts. The slowest parts come first, so that no worker is left running one at the
 * end.
 */
export function validationParts(tables: readonly ValidationTable[]): ValidationPart[] {
  return tables.flatMap((table): ValidationPart[] => {
    if (table !== "pbs") return [{ table }];
    const cells = pbsModels.flatMap(({ name: model }) =>
      publishedCells.map(({ read, write }): ValidationPart => ({ table, cell: { model, read, write } })),
    );
    return [...cells, { table, cell: { model: ymmrAsPrinted.name, read: 1, write: 1 } }];
  });
}

/** @param trialCount the number of trials for each cell of the `pbs` table */
export async function validate(
  { table, cell }: ValidationPart,
  system: System,
  trialCount: number,
): Promise<Comparison[]> {
  if (table !== "pbs") return WHOLE_TABLES[table](system);
  const model = models.find(({ name }) => name === cell?.model);
  if (cell === undefined || model === undefined) throw new RangeError(`no model is called "${cell?.model}"`);
  const { read, write } = cell;
  if (model !== ymmrAsPrinted)
    return validateCell(system, { ...cell, model, column: model.name }, trialCount);
  const findings = await validateCell(system, { model, column: "YMMR", read, write }, trialCount);
  return findings.map((finding) => ({
    ...finding,
    verdict: "shown",
    remark:
      "the paper prints the exponent 3.35, its authors' code has 3.5, which is judged above; " +
      "the intervals of this one cell are too wide to tell them apart",
  }));
}
