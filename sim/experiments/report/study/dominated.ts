import { listed } from "../../../engine/check/wording.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import { type Conduct, lossesOf } from "../../study/conduct.ts";
import { type Dominance, dominancesOf } from "../../study/dominance.ts";
import type { StudyReport } from "../../study/explore.ts";
import { lossText } from "./promises.ts";

/**
 * States that every policy in `better` has better measurements than every policy in `worse`, under the same
 * conditions.
 */
interface Outperformance {
  readonly better: readonly string[];
  readonly worse: readonly string[];
  /** The measures in which the better policy wins, for each pair of policies and each condition. */
  readonly by: readonly (readonly string[])[];
  readonly conditions: readonly string[];
  /** The guarantees that only the worse policies have, in words. Empty if there are none. */
  readonly loss: string;
}

type LossOf = (pair: Pick<Dominance, "better" | "worse">) => string;

/**
 * Describes which policies are dominated, because another one measures better and guarantees as much. A
 * policy that measures better but guarantees less dominates nothing, and is listed with the guarantees that
 * it gives up.
 */
export function dominatedTexts(report: StudyReport, conducts: readonly Conduct[]): string[] {
  if (report.policies.length < 2) return [];
  const conductOf = (policy: string): Conduct => conducts.find((each) => each.policy === policy) as Conduct;
  const lossOf: LossOf = ({ better, worse }) => lossText(lossesOf(conductOf(better), [conductOf(worse)]));
  const isEverywhere = ({ conditions }: Outperformance): boolean =>
    conditions.length === report.conditions.length;

  const all = dominancesOf(report);
  const outright = pairsOf(all, lossOf).filter((pair) => pair.loss === "" && isEverywhere(pair));
  const dominators = groupBy(outright, ({ worse }) => worse[0]);
  const isOutright = ({ better, worse }: Dominance): boolean =>
    dominators.get(worse)?.some((pair) => pair.better.includes(better)) ?? false;
  const others = all.filter(({ better, worse }) => !dominators.has(better) && !dominators.has(worse));

  const sentences = [all.filter(isOutright), others]
    .flatMap((part) => merged(pairsOf(withoutFollowing(part, lossOf), lossOf)))
    .map((beaten) => {
      const where = isEverywhere(beaten) ? "under every condition" : `under ${beaten.conditions.join("; ")}`;
      return beatenText(beaten, measuresText(report.measures, beaten), where);
    });
  if (all.some((each) => lossOf(each) === "")) return sentences;
  return [
    `No policy is dominated${all.length === 0 ? "" : " by one with the same or stronger guarantees"}.`,
    ...sentences,
  ];
}

function beatenText({ better, worse, loss }: Outperformance, by: string, where: string): string {
  const isOne = better.length === 1;
  return loss === ""
    ? `${listed(worse)} ${worse.length === 1 ? "is" : "are"} dominated by ${listed(better)}, which ${isOne ? "guarantees" : "guarantee"} ` +
        `at least as much: worse in ${by}, and not significantly better in any measure, ${where}.`
    : `${listed(better)} ${isOne ? "gives" : "give"} up ${loss}; ${isOne ? "it is" : "they are"} better than ${listed(worse)} in ` +
        `${by}, and not significantly worse in any measure, ${where}.`;
}

/** Removes redundant pairs: "B beats C" is omitted if some policy A dominates B and also beats C. */
function withoutFollowing(dominances: readonly Dominance[], lossOf: LossOf): Dominance[] {
  const byLoser = groupBy(dominances, ({ condition, worse }) => JSON.stringify([condition, worse]));
  return dominances.filter(({ better, worse, condition }) => {
    const winsOver = (policy: string): Dominance[] => byLoser.get(JSON.stringify([condition, policy])) ?? [];
    const winners = new Set(winsOver(worse).map((each) => each.better));
    return !winsOver(better).some((each) => winners.has(each.better) && lossOf(each) === "");
  });
}

/** Groups the results by pair of policies, each with all the conditions under which the better one wins. */
function pairsOf(dominances: readonly Dominance[], lossOf: LossOf): Outperformance[] {
  return [...groupBy(dominances, ({ better, worse }) => JSON.stringify([better, worse])).values()].map(
    (own) => ({
      better: [own[0].better],
      worse: [own[0].worse],
      by: own.map(({ by }) => by),
      conditions: own.map(({ condition }) => condition),
      loss: lossOf(own[0]),
    }),
  );
}

/**
 * Lists the measures in which the better policies always win. If no measure always applies, lists all that
 * sometimes do, after "one or more of".
 */
function measuresText(measures: readonly string[], { by }: Outperformance): string {
  const common = measures.filter((name) => by.every((own) => own.includes(name)));
  return common.length > 0
    ? listed(common)
    : `one or more of ${listed(measures.filter((name) => by.flat().includes(name)))}`;
}

/**
 * Merges results that can share a sentence. It first groups the policies that beat the same policy, and then
 * those that lose to the same group.
 */
function merged(pairs: readonly Outperformance[]): Outperformance[] {
  const join = (all: readonly Outperformance[], same: "better" | "worse"): Outperformance[] => {
    const other = same === "better" ? "worse" : "better";
    const groups = groupBy(all, (each) => JSON.stringify([each[same], each.conditions, each.loss]));
    return [...groups.values()].map((own) => ({
      ...own[0],
      [other]: own.flatMap((each) => each[other]),
      by: own.flatMap(({ by }) => by),
    }));
  };
  return join(join(pairs, "worse"), "better");
}
