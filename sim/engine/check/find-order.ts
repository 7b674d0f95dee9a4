import { type Judging, prepare } from "./judge-object.ts";
import type { RecordedOperation } from "./formats/recorded-history.ts";
import { createDepthFirstSearch } from "./model-search/depth-first-search.ts";

/** To be shown to a person, so that it is not worth a long search. */
const STEPS_MAX = 300_000;

/**
 * An order in which the operations on one object may have taken effect.
 *
 * @returns null when there is none, or none was found soon
 */
export function findOrder(
  operations: readonly RecordedOperation[],
  judging: Judging,
): RecordedOperation[] | null {
  const { model, initial } = judging;
  const prepared = prepare(operations, judging);
  const automaton = model.start(initial);
  const search = createDepthFirstSearch({
    automaton,
    operations: prepared.map(({ recorded: { callAt, returnAt }, call }) => ({
      call: automaton.callNumber(call),
      callAt,
      returnAt,
    })),
  });
  if (search.advance(STEPS_MAX)?.kind !== "linearizable") return null;
  return search.order().map((index) => (prepared[index] as (typeof prepared)[number]).recorded);
}
