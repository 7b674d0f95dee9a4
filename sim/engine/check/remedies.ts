import { attempt, HistoryProblem } from "./formats/history-problem.ts";
import type { Data, RecordedOperation } from "./formats/recorded-history.ts";
import { type Judging, judgeObject, prepare } from "./judge-object.ts";
import { STEPS_USUAL } from "./model-search/decide.ts";
import { canonicalText } from "./models/call.ts";
import { queue, unorderedQueue } from "./models/queue.ts";
import type { Remedy } from "./history-finding.ts";

const FIRST_VALUES_MAX = 4;

/**
 * When a failed check is repeated with other options, it may take `STEPS_TIMES` times as many search steps as
 * the original, or `STEPS_LEAST` if that is more. The user's step limit still applies.
 */
const STEPS_TIMES = 2;
const STEPS_LEAST = 10_000;

/**
 * Looks for options under which a violating object would be linearizable: another initial value, a weaker
 * model, or another dialect. The violation may come from how the history was interpreted.
 *
 * @param steps the number of steps that the original check took
 */
export function remediesFor(
  operations: readonly RecordedOperation[],
  judging: Judging,
  steps: number,
): Remedy[] {
  const { stepsMax = STEPS_USUAL } = judging.budget;
  const tried = Math.min(stepsMax, Math.max(STEPS_LEAST, STEPS_TIMES * steps));
  const budget = { ...judging.budget, stepsMax: tried };
  const { dialect } = judging;
  const isRight = (other: Partial<Judging>): boolean => {
    const judged = attempt(() => judgeObject(operations, { ...judging, ...other, budget }));
    // If the history is invalid under these options, they are no remedy.
    return !(judged instanceof HistoryProblem) && judged.finding === null;
  };
  const remedies: Remedy[] = [];
  const initial = firstValues(operations, judging).find((value) => isRight({ initial: value }));
  if (initial !== undefined) remedies.push({ initial });
  const looser = judging.model === queue ? unorderedQueue : null;
  if (looser !== null && isRight({ model: looser })) remedies.push({ model: looser.name });
  if (dialect.nilRead === "absent" && isRight({ dialect: { ...dialect, nilRead: "unknown" } })) {
    remedies.push({ nilRead: "unknown" });
  }
  if (dialect.failedCas !== "ignored" && isRight({ dialect: { ...dialect, failedCas: "ignored" } })) {
    remedies.push({ failedCas: "ignored" });
  }
  return remedies;
}

/** The candidates for the initial value: values that were observed before any change had completed. */
function firstValues(operations: readonly RecordedOperation[], judging: Judging): Data[] {
  const { model, initial } = judging;
  const prepared = prepare(operations, judging);
  let changedAt = Number.POSITIVE_INFINITY;
  for (const { call, recorded } of prepared) {
    const isChange = call.isAnswered && model.queries?.includes(call.f) !== true;
    if (isChange) changedAt = Math.min(changedAt, recorded.returnAt);
  }
  const values = new Map<string, Data>();
  for (const { call, recorded } of prepared) {
    if (recorded.callAt > changedAt || values.size > FIRST_VALUES_MAX) break;
    const value = call.isAnswered ? model.found?.(call) : undefined;
    if (value !== undefined) values.set(canonicalText(value), value);
  }
  values.delete(canonicalText(initial ?? null));
  return [...values.values()];
}
