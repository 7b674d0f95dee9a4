/**
 * Selects the few recorded calls that a provider stub needs: for each kind of request, the successive
 * responses for one object.
 */
import { groupBy } from "../../../engine/kernel/collections.ts";
import { leavesOf } from "../../workloads/openapi/json.ts";
import { type Rank, sortedBy } from "../../workloads/ranking.ts";
import type { LinkedCall } from "./link-calls.ts";

const ANSWERS_MAX = 5;
/** Statuses caused by timing or credentials, which say nothing about the requested object. */
const PASSING = new Set([401, 408, 429]);

const succeeds = ({ status }: LinkedCall): boolean => status < 400;
const requestOf = ({ entry: { name, request, query, sent } }: LinkedCall): string =>
  JSON.stringify([name, request, query, sent]);
const answerOf = ({ status, template }: LinkedCall): string =>
  JSON.stringify([status, template.answer, template.values]);
/**
 * Counts the response values that were not replaced by placeholders, such as a status that the program's
 * source mentions.
 */
const literalCount = ({ template }: LinkedCall): number =>
  leavesOf(template.answer).filter(([, value]) => !String(value).includes("{{")).length;

export function chooseCalls(calls: readonly LinkedCall[]): LinkedCall[] {
  const identities = groupBy(calls, ({ call }) => call.identity);
  /** Whether the call creates a new object, even if it also refers to existing ones. */
  const isCreation = (each: LinkedCall): boolean =>
    !each.call.isRead &&
    each.template.makesIds &&
    !each.played.isSubjectInPath &&
    (identities.get(each.call.identity)?.length === 1 || each.played.subject === undefined);
  const objectOf = (each: LinkedCall) =>
    isCreation(each) ? each.played : (each.played.subject ?? each.played);

  /**
   * Keeps a failed call only if no call of its kind succeeded, or if earlier calls on the same object caused
   * the failure.
   */
  function isNeeded(each: LinkedCall, at: number, same: readonly LinkedCall[]): boolean {
    if (succeeds(each) || !same.some(succeeds)) return true;
    if (each.status >= 500 || PASSING.has(each.status) || !each.played.isSubjectInPath) return false;
    const success = same.findLastIndex((other) => succeeds(other) && objectOf(other) === objectOf(each));
    return success < at && (success >= 0 || each.entry.after !== undefined);
  }

  const chosen = [...groupBy(calls, requestOf).values()].flatMap((same) => {
    const byStage = groupBy(same.filter(isNeeded), (each) =>
      isCreation(each) ? "" : (each.entry.after ?? ""),
    );
    return [...byStage].flatMap(([after, stage]) => {
      const sequences = [...groupBy(stage, objectOf).values()].map((all) =>
        all.filter((each, at) => at === 0 || answerOf(each) !== answerOf(all[at - 1] as LinkedCall)),
      );
      // Prefer the object whose calls progressed furthest. On a tie, take the last one.
      const rank = (all: readonly LinkedCall[]): Rank => [
        all.some(succeeds),
        all.length,
        literalCount(all.at(-1) as LinkedCall),
      ];
      const best = sortedBy(sequences, rank).at(-1) as LinkedCall[];
      return best
        .toSpliced(ANSWERS_MAX - 1, best.length - ANSWERS_MAX)
        .map((each) => ({ ...each, entry: { ...each.entry, after: after || undefined } }));
    });
  });
  const byName = groupBy(chosen, ({ entry }) => entry.name);
  const hasStages = ({ entry }: LinkedCall): boolean =>
    byName.get(entry.name)?.some((other) => other.entry.after !== entry.after) === true;
  return chosen.map((each) =>
    hasStages(each) ? each : { ...each, entry: { ...each.entry, after: undefined } },
  );
}
