import { graceRemarks } from "../engine/plan/scenario/grace-remarks.ts";
import type { Job } from "../engine/registry/job.ts";
import { findSubject, type Registry } from "../engine/registry/registry.ts";
import { visible } from "../campaign/report/text/visible.ts";
import { configurationRemarks } from "../engine/plan/scenario/scenario-configuration.ts";

/** Lines about the faults and the configured options that a scenario asks for and does not get, once for all subjects. */
export function faultRemarks(
  { systems }: Registry,
  jobs: readonly Pick<Job, "scenario" | "policy">[],
): string[] {
  // Services bring their own machines, which keep their disks.
  const forgetful = jobs.filter(({ policy }) => findSubject(systems, policy)?.system.machines === undefined);
  return [
    ...new Set(
      forgetful.flatMap(({ scenario }) => [...graceRemarks(scenario), ...configurationRemarks(scenario)]),
    ),
  ].map((line) => visible(line));
}
