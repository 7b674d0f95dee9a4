import { CALLS } from "../../contract/plan.ts";
import { checkName, type KnownNames } from "./load-names.ts";
import type { ContentProblem, Path } from "./load-problem.ts";

/** Checks intervals and durations of the system, by its own names for them. */
export function checkTiming(
  timing: Readonly<Record<string, number>> = {},
  { timings }: Pick<KnownNames, "timings">,
): ContentProblem[] {
  return Object.entries(timing).flatMap(([name, ms]): ContentProblem[] => {
    const path = ["timing", name];
    if (timings !== undefined && !timings.includes(name)) {
      return checkName(path, "timings", name, timings).map((finding) => ({ ...finding, at: "key" as const }));
    }
    if (Number.isInteger(ms) && ms >= 1 && ms <= TIMING_MS_MAX) return [];
    const message = "expected a whole number of milliseconds from 1ms to 24 days";
    return [{ path, at: "value", message, isVoid: true }];
  });
}

/** Checks thresholds of the system, by its own names for them. */
export function checkThresholds(
  given: Readonly<Record<string, number>> = {},
  { thresholds }: Pick<KnownNames, "thresholds">,
): ContentProblem[] {
  if (thresholds === undefined) return [];
  return Object.keys(given).flatMap((name) =>
    checkName(["thresholds", name], "thresholds", name, thresholds).map((finding) => ({
      ...finding,
      at: "key" as const,
    })),
  );
}

/** Checks the protocol of clients, which must be one of the system's own. */
export function checkProtocol(
  path: Path,
  protocol: string = CALLS,
  { protocols }: Pick<KnownNames, "protocols">,
): ContentProblem[] {
  return protocols === undefined ? [] : checkName(path, "protocols", protocol, [CALLS, ...protocols]);
}

/** Timers cannot wait longer. */
const TIMING_MS_MAX = 2_147_483_647;
