import { groupFingerprints } from "../../search/finding-groups.ts";
import { type BaselineComparison, groupCompared } from "../../search/document/baseline.ts";
import type { CampaignDocument, ListedFinding } from "../../search/document/document.ts";
import { findingCommand } from "./cases.ts";

/** The failures of a campaign for programs to read: what is new first, each defect once, with the ways it shows in. */
export function listedFindings(document: CampaignDocument, comparison: BaselineComparison): ListedFinding[] {
  const { news, known } = groupCompared(comparison);
  const fileOf = new Map(document.rows.map(({ scenario, file }) => [scenario, file]));
  return [false, true].flatMap((isKnown) =>
    (isKnown ? known : news).map(({ id, finding, findings, seedCount }) => {
      const { kind, name, policy, shape, scenario, seed, summary } = finding;
      const scenarios = [...new Set(findings.map((each) => each.scenario))];
      const subjects = [...new Set(findings.map((each) => each.policy))];
      const fingerprints = groupFingerprints(findings).map((way) => ({
        id: way.id,
        name: way.finding.name,
        policy: way.finding.policy,
        shape: way.finding.shape,
        seedCount: way.seedCount,
        scenario: way.finding.scenario,
        seed: way.finding.seed,
      }));
      const replay = findingCommand(finding, fileOf.get(scenario) ?? scenario);
      return {
        id,
        kind,
        name,
        policy,
        shape,
        seedCount,
        scenarios,
        scenario,
        seed,
        summary,
        isKnown,
        replay,
        policies: subjects,
        fingerprints,
      };
    }),
  );
}
