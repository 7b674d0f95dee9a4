import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { emptyFolder } from "./cli.ts";

/** A study of fourteen runs, each a few seconds of virtual time long. */
export const SMALL_STUDY = `name: small
story: What does a majority cost?
scenario:
  cluster: { machines: 3 }
  workload: { clients: 3, operations: 10, keys: 3 }
  phases: { safety: 2s, settle: 1s, audit: 2s }
  faults: [{ kind: partition, lasts: 500ms..1s }]
policies: [naive, abd]
measures: [read-p50, availability, messages]
seeds: 7
`;

/** Creates a folder that contains the study as small.yaml. The folder is removed after the test. */
export function folderWith(study: string): string {
  const cwd = emptyFolder();
  writeFileSync(join(cwd, "small.yaml"), study);
  return cwd;
}
