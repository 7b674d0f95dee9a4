import { checkName, type KnownNames } from "./load-names.ts";
import type { ContentProblem, Path } from "./load-problem.ts";

/** The fields of faults with names from the system's own code, and the kind of each name. */
const NAMED = { point: "crashpoints", process: "processes" } as const;

/** Stands for any process. */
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

/** Finds a name that no system has. Returns nothing if the names are not known. */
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
