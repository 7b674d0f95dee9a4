import type { LatencyModel, MixturePart } from "../../world/network/latency.ts";
import { LATENCY_MS_MAX, type SimpleLatency } from "../../world/network/latency-distribution.ts";
import { problem } from "./load-names.ts";
import type { ContentProblem, Path } from "./load-problem.ts";

/** Finds problems in a latency model of a plan whose fields are valid on their own. */
export function checkPlanLatency(path: Path, model: LatencyModel): ContentProblem[] {
  if (model.kind === "mixture") {
    return model.parts.flatMap((part, index) => checkSimple([...path, "parts", index], part));
  }
  return model.kind === "empirical"
    ? checkPoints([...path, "points"], model.points)
    : checkSimple(path, model);
}

function checkSimple(path: Path, model: SimpleLatency | MixturePart): ContentProblem[] {
  const above = (field: string, value: number, lower: string, least: number): ContentProblem[] =>
    value >= least ? [] : [problem([...path, field], `expected at least ${lower} (${least}), got ${value}`)];
  switch (model.kind) {
    case "constant":
    case "pareto":
      return [];
    case "uniform":
      return above("maxMs", model.maxMs, "minMs", model.minMs);
    case "exponential":
      return above("meanMs", model.meanMs, "minMs", model.minMs);
    case "lognormal":
      return above("p99Ms", model.p99Ms, "medianMs", model.medianMs);
  }
}

export function checkPoints(
  path: Path,
  points: readonly (readonly [number, number])[],
  shareText: (share: number) => string = String,
  msText: (ms: number) => string = String,
): ContentProblem[] {
  const found: ContentProblem[] = [];
  for (const [index, [share, ms]] of points.entries()) {
    const [shareBefore, msBefore] = points[index - 1] ?? [-1, 0];
    const at = (place: number, expected: string): void =>
      void found.push(problem([...path, index, place], `expected ${expected}`));
    const got = `got ${shareText(share)}`;
    if (index === 0 && share !== 0) at(0, `${shareText(0)} in the first point, ${got}`);
    else if (index === points.length - 1 && share !== 1) at(0, `${shareText(1)} in the last point, ${got}`);
    else if (share <= shareBefore) at(0, `more than the ${shareText(shareBefore)} before it, ${got}`);
    if (ms > LATENCY_MS_MAX) at(1, "at most 24h");
    else if (ms < msBefore) at(1, `at least the ${msText(msBefore)} before it, got ${msText(ms)}`);
  }
  return found;
}
