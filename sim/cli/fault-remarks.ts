import { graceRemarks } from "../engine/plan/scenario/grace-remarks.ts";
import type { Job } from "../engine/registry/job.ts";
import { findSubject, type Registry } from "../engine/registry/registry.ts";
import { visible } from "../campaign/report/text/visible.ts";
import { configurationRemarks } from "../engine/plan/scenario/scenario-configuration.ts";

/**
 * Warns about faults and configuration options that a scenario requests but that will have no effect. Each
 * warning appears once.
 */
export function faultRemarks(
  { systems }: Registry,
  jobs: readonly Pick<Job, "scenario" | "policy">[],
): string[] {
  // Skip systems that define their own machines, such as a user's services. Their machines always keep their
  // disks.
  const forgetful = jobs.filter(({ policy }) => findSubject(systems, policy)?.system.machines === undefined);
  return [
    ...new Set(
      forgetful.flatMap(({ scenario }) => [...graceRemarks(scenario), ...configurationRemarks(scenario)]),
    ),
  ].map((line) => visible(line));
}
