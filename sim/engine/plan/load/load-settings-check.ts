import { DIRECT_CALLS } from "../../contract/plan.ts";
import { checkKey, checkName, type KnownNames } from "./load-names.ts";
import type { ContentProblem, Path } from "./load-problem.ts";
import { TIMER_MS_MAX } from "../../world/quantities/quantity-text.ts";

export function checkTiming(
  timing: Readonly<Record<string, number>> = {},
  { timings }: Pick<KnownNames, "timings">,
): ContentProblem[] {
  return Object.entries(timing).flatMap(([name, ms]): ContentProblem[] => {
    const path = ["timing", name];
    if (timings?.includes(name) === false) return checkKey(path, "timings", name, timings);
    if (Number.isInteger(ms) && ms >= 1 && ms <= TIMER_MS_MAX) return [];
    const message = "expected a whole number of milliseconds from 1ms to 24 days";
    return [{ path, at: "value", message, isVoid: true }];
  });
}

export function checkThresholds(
  given: Readonly<Record<string, number>> = {},
  { thresholds }: Pick<KnownNames, "thresholds">,
): ContentProblem[] {
  if (thresholds === undefined) return [];
  return Object.keys(given).flatMap((name) => checkKey(["thresholds", name], "thresholds", name, thresholds));
}

export function checkProtocol(
  path: Path,
  protocol: string = DIRECT_CALLS,
  { protocols }: Pick<KnownNames, "protocols">,
): ContentProblem[] {
  return protocols === undefined ? [] : checkName(path, "protocols", protocol, [DIRECT_CALLS, ...protocols]);
}

/** Maps each fault field that names something in the system's code to the list of valid names. */
const NAMED = { point: "crashpoints", process: "processes" } as const;

/** The wildcard for any crash point or process. */
const ANY = "any";

/** Finds unknown names. A fault at an unknown crash point would never happen, and nobody would notice. */
export function checkHookNames(path: Path, fault: object, known: Partial<KnownNames>): ContentProblem[] {
  const fields = new Map<string, unknown>(Object.entries(fault));
  return (["point", "process"] as const).flatMap((field): ContentProblem[] => {
    const name = fields.get(field);
    if (typeof name !== "string" || name === ANY) return [];
    return checkHook([...path, field], NAMED[field], name, known);
  });
}

/**
 * Reports a crash point, detour or process that no system has. Nothing is checked if the valid names are
 * unknown.
 */
export function checkHook(
  path: Path,
  what: "crashpoints" | "detours" | "processes",
  name: string,
  known: Partial<KnownNames>,
): ContentProblem[] {
  const names = known[what] ?? [];
  return names.length === 0 ? [] : checkName(path, WHAT[what], name, names);
}

const WHAT = { crashpoints: "crash points", detours: "detours", processes: "background processes" } as const;
