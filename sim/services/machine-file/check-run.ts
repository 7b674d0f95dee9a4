/** Adds the built-in checks of programs to the invariants of a run, and hides the programs' secrets in the results. */
import type { RunCoverage } from "../../engine/contract/code-coverage.ts";
import type { Host } from "../../engine/contract/host.ts";
import type { FinalDatabase, RunRecord, Violation } from "../../engine/contract/invariant.ts";
import type { System } from "../../engine/contract/system.ts";
import { givenSecrets, knownSecrets, Secrets } from "../../engine/text/secrets.ts";

/** What a host knows once its run has ended. A host of real processes knows none of it. */
export interface CheckingHost extends Host {
  /** The secrets in the variables and the calls of the programs. */
  secrets?(): Secrets;
  /** The findings of the built-in checks. */
  check?(record: RunRecord): readonly Violation[];
  tested?(record: RunRecord): Pick<RunRecord, "tested" | "routes" | "blocked"> | undefined;
  coverage?(): RunCoverage | undefined;
  /** Invariants can query these until the host closes. */
  databases?(): readonly FinalDatabase[];
}

export const checkRun: NonNullable<System["checkRun"]> = (
  collected,
  checkInvariants,
  host?: CheckingHost,
) => {
  const secrets = host?.secrets?.() ?? new Secrets();
  noteSecrets(secrets, collected);
  // Violations leave the library as data, so they must not depend on the secrets that other runs have seen.
  const hide = (found: Violation): Violation => ({
    ...secrets.hideIn(found),
    invariant: found.invariant,
    key: found.key,
  });
  const checkFindings = host?.check?.(collected).map(hide) ?? [];
  const checked = checkFindings.length === 0 ? collected : { ...collected, checkFindings };
  const record = { ...checked, ...host?.tested?.(checked) };
  const coverage = host?.coverage?.();
  const judged = host?.databases === undefined ? record : { ...record, databases: host.databases() };
  return {
    record: record.endings ? { ...record, endings: secrets.hideIn(record.endings) } : record,
    violations: checkInvariants(judged).map(hide),
    ...(coverage !== undefined && { coverage }),
  };
};

/** Adds the secrets that the record shows. From now on they are also hidden in all output of this thread. */
function noteSecrets(secrets: Secrets, { history, facts, logs = [], endings, rejections }: RunRecord): void {
  secrets.base = givenSecrets;
  const exchanged = history.map(({ input, output, error }) => [input, output, error]);
  secrets.note([exchanged, facts, endings, rejections]);
  try {
    secrets.note(logs.map(({ text }) => text).join("\n"));
  } catch {
    // The logs were too long to be kept.
  }
  for (const value of secrets.values) knownSecrets.add(value);
}
