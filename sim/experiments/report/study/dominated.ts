import { listed } from "../../../engine/check/wording.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import { type Conduct, lossesOf } from "../../study/conduct.ts";
import { type Dominance, dominancesOf } from "../../study/dominance.ts";
import type { StudyReport } from "../../study/explore.ts";
import { lossText } from "./promises.ts";

/** Some policies beat others by what was measured, all of them alike. */
interface Beaten {
  readonly better: readonly string[];
  readonly worse: readonly string[];
  /** The measures, for each pair and condition. */
  readonly by: readonly (readonly string[])[];
  readonly conditions: readonly string[];
  /** What the better ones do not promise, but the worse ones do; empty for nothing. */
  readonly loss: string;
}

/** What the better one gives up. */
type LossOf = (pair: Pick<Dominance, "better" | "worse">) => string;

/**
 * Which policies need no further thought, since another one is better and promises as much. Who is better and promises
 * less dominates nobody: it is listed with what that gives up.
 */
export function dominatedTexts(report: StudyReport, conducts: readonly Conduct[]): string[] {
  if (report.policies.length < 2) return [];
  const conductOf = (policy: string): Conduct => conducts.find((each) => each.policy === policy) as Conduct;
  const lossOf: LossOf = ({ better, worse }) => lossText(lossesOf(conductOf(better), [conductOf(worse)]));
  const isEverywhere = ({ conditions }: Beaten): boolean => conditions.length === report.conditions.length;

  const all = dominancesOf(report);
  const outright = pairsOf(all, lossOf).filter((pair) => pair.loss === "" && isEverywhere(pair));
  const isOutright = ({ better, worse }: Dominance): boolean =>
    outright.some((pair) => pair.better.includes(better) && pair.worse.includes(worse));
  const isOut = (policy: string): boolean => outright.some(({ worse }) => worse.includes(policy));
  const others = all.filter(({ better, worse }) => !isOut(better) && !isOut(worse));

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

function beatenText({ better, worse, loss }: Beaten, by: string, where: string): string {
  const isOne = better.length === 1;
  return loss === ""
    ? `${listed(worse)} ${worse.length === 1 ? "is" : "are"} dominated by ${listed(better)}, which ${isOne ? "guarantees" : "guarantee"} ` +
        `at least as much: worse in ${by}, and not significantly better in any measure, ${where}.`
    : `${listed(better)} ${isOne ? "gives" : "give"} up ${loss}; ${isOne ? "it is" : "they are"} better than ${listed(worse)} in ` +
        `${by}, and not significantly worse in any measure, ${where}.`;
}

/** Without those that follow from others: who is dominated need not be named as better where whoever dominates it is. */
function withoutFollowing(dominances: readonly Dominance[], lossOf: LossOf): Dominance[] {
  return dominances.filter(({ better, worse, condition }) => {
    const same = dominances.filter((each) => each.condition === condition);
    const best = same.filter((each) => each.worse === better && lossOf(each) === "");
    return !best.some((each) => same.some((other) => other.better === each.better && other.worse === worse));
  });
}

/** One better and one worse policy each, with all conditions under which that is so. */
function pairsOf(dominances: readonly Dominance[], lossOf: LossOf): Beaten[] {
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

/** The measures that hold in each case. Where there is none, it says that they differ. */
function measuresText(measures: readonly string[], { by }: Beaten): string {
  const common = measures.filter((name) => by.every((own) => own.includes(name)));
  return common.length > 0
    ? listed(common)
    : `one or more of ${listed(measures.filter((name) => by.flat().includes(name)))}`;
}

/** Those that fit in one sentence: first all that beat the same policy, then all that the same ones beat. */
function merged(pairs: readonly Beaten[]): Beaten[] {
  const join = (all: readonly Beaten[], same: "better" | "worse", other: "better" | "worse"): Beaten[] => {
    const groups = groupBy(all, (each) => JSON.stringify([each[same], each.conditions, each.loss]));
    return [...groups.values()].map((own) => ({
      ...own[0],
      [other]: own.flatMap((each) => each[other]),
      by: own.flatMap(({ by }) => by),
    }));
  };
  return join(join(pairs, "worse", "better"), "better", "worse");
}
