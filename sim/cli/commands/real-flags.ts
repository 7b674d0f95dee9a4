import { UsageError } from "../usage-error.ts";

/** Refuses what only `--real` has. */
export function requireReal(flags: {
  readonly times?: number;
  readonly programs?: string;
  readonly compare?: boolean;
}): void {
  if (flags.compare === true)
    throw new UsageError("--compare puts real runs beside simulated ones: add --real");
  if (flags.programs !== undefined) throw new UsageError("--programs applies only to real runs: add --real");
  if (flags.times === undefined) return;
  throw new UsageError(
    "--times repeats a run with --real: a simulated run is the same each time, so use more seeds",
  );
}

/**
 * Refuses flags that have no meaning for real processes, so that nobody believes that they had an effect.
 *
 * @param given the flags of the command; those that are off are undefined or false
 */
export function refuseWithReal<Flags extends object>(
  given: Flags,
  names: readonly (keyof Flags & string)[],
): void {
  const wrong = names.filter((name) => given[name] !== undefined && given[name] !== false);
  if (wrong.length === 0) return;
  const flags = wrong.map((name) => `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`);
  throw new UsageError(`--real does not support ${flags.join(", ")}: leave it out`);
}

/** The words of a command that runs the same programs again. */
export function realWords(programs: string | undefined): string[] {
  return ["--real", ...(programs === undefined ? [] : ["--programs", programs])];
}
