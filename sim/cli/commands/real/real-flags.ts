import { UsageError } from "../../usage-error.ts";

/** Rejects flags that are only valid together with `--real`. */
export function rejectRealOnlyFlags(flags: {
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
 * Rejects flags that do not apply to real processes, rather than silently ignoring them.
 *
 * @param given the command's flags, which are undefined or false when not set
 */
export function rejectFlagsWithReal<Flags extends object>(
  given: Flags,
  names: readonly (keyof Flags & string)[],
): void {
  const wrong = names.filter((name) => given[name] !== undefined && given[name] !== false);
  if (wrong.length === 0) return;
  const flags = wrong.map((name) => `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`);
  throw new UsageError(`--real does not support ${flags.join(", ")}: leave it out`);
}

/** The command-line flags that repeat a real run with the same programs. */
export function realArguments(programs: string | undefined): string[] {
  return ["--real", ...(programs === undefined ? [] : ["--programs", programs])];
}
