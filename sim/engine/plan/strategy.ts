import type { Chooser } from "../kernel/choices.ts";
import { createDraw } from "../kernel/draw.ts";
import { createPriorityChooser } from "../kernel/priorities.ts";
import type { Plan } from "../contract/plan.ts";
import { type Mistake, suggest } from "../text/suggest.ts";

/**
 * How a run makes the choices that its plan leaves open. `random` draws each independently. `pct:d` draws
 * delays by priorities of links. `portfolio` uses one or the other, depending on the seed. `guided` is like
 * `random`, and a campaign also runs variations of plans that have shown something new.
 */
const STRATEGIES = ["random", "pct", "portfolio", "guided"] as const;

export const GUIDED = "guided";

const DEPTH_USUAL = 3;
export const DEPTH_MAX = 100;
export const STRATEGY = /^(?:random|portfolio|guided|pct(?::([1-9]\d?|100))?)$/;

export function strategyProblem(text: string): Mistake | null {
  if (STRATEGY.test(text)) return null;
  const expected = `random, pct, pct:1 to pct:${DEPTH_MAX}, portfolio, or guided`;
  return { expected, suggestion: suggest(text, STRATEGIES) };
}

/**
 * Converts a scheduling strategy's name to its form in a plan, which is undefined for `random` and `guided`.
 * `portfolio` gives half of the seeds `random`, and the other half `pct` with a depth from 1 to 4.
 */
export function drawStrategy(text: string, seed: number): Plan["strategy"] {
  if (text === "random" || text === GUIDED) return undefined;
  if (text !== "portfolio") return { kind: "pct", depth: Number(text.split(":")[1] ?? DEPTH_USUAL) };
  const draw = createDraw(seed).at("strategy");
  return draw.uniform("kind") < 0.5 ? undefined : { kind: "pct", depth: draw.int("depth", 1, 4) };
}

export function strategicChooser(plan: Plan, usual: Chooser, nowUs: () => number): Chooser {
  const { strategy, seed, cluster, phases } = plan;
  if (strategy === undefined) return usual;
  const { machines } = cluster;
  return createPriorityChooser({
    usual,
    seed,
    depth: strategy.depth,
    chains: machines.flatMap((from) =>
      machines.filter((to) => to !== from).map((to) => `net/${from}>${to}/delay`),
    ),
    untilUs: phases.settleMs * 1000,
    nowUs,
  });
}
