import type { LatencyModel } from "../../world/network/latency.ts";
import { LATENCY_MS_MAX, type SimpleLatency } from "../../world/network/latency-distribution.ts";
import { durationText } from "../../world/quantities/quantity-text.ts";
import { problem } from "../load/load-names.ts";
import type { ContentProblem, Path } from "../load/load-problem.ts";
import { checkPoints } from "../load/load-plan-latency-check.ts";

/** Finds problems in a latency model of a scenario whose fields are valid on their own. */
export function checkLatency(path: Path, model: LatencyModel): ContentProblem[] {
  if (model.kind === "mixture") {
    return model.parts.flatMap((part, index) => checkSimple([...path, "parts", index], part));
  }
  return model.kind === "empirical"
    ? checkPoints([...path, "points"], model.points, percent, durationText)
    : checkSimple(path, model);
}

const percent = (share: number): string => `${Number((share * 100).toPrecision(12))}%`;

function checkSimple(path: Path, model: SimpleLatency): ContentProblem[] {
  const at = (field: string, message: string): ContentProblem[] => [problem([...path, field], message)];
  const positive = (field: string, ms: number): ContentProblem[] => {
    if (ms === 0) return at(field, "expected more than 0ms");
    return ms > LATENCY_MS_MAX ? at(field, "expected at most 24h") : [];
  };
  const notBelow = (field: string, ms: number, lower: string, lowerMs: number): ContentProblem[] => {
    if (lowerMs <= ms) return [];
    return at(field, `expected at least ${lower} (${durationText(lowerMs)}), got ${durationText(ms)}`);
  };
  switch (model.kind) {
    case "constant":
      return model.ms > LATENCY_MS_MAX ? at("delay", "expected at most 24h") : [];
    case "uniform": {
      const found = notBelow("max", model.maxMs, "min", model.minMs);
      return found.length > 0 ? found : positive("max", model.maxMs);
    }
    case "exponential": {
      const found = notBelow("mean", model.meanMs, "min", model.minMs);
      return found.length > 0 ? found : positive("mean", model.meanMs);
    }
    case "lognormal": {
      const found = notBelow("p99", model.p99Ms, "the median", model.medianMs);
      if (found.length > 0) return found;
      return [...positive("median", model.medianMs), ...positive("p99", model.p99Ms)];
    }
    case "pareto":
      return positive("min", model.minMs);
  }
}
