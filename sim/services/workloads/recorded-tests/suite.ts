/** What `record` keeps of a test suite: each request as it was sent, with the stored state and the time before it. It has secrets. */
import { createHash } from "node:crypto";
import { readInput } from "../../nodejs/files/inputs.ts";
import { WorkloadError } from "../generated-workload.ts";
import type { States } from "./states.ts";

export const SUITE_VERSION = 1;

export interface TestRequest {
  /** The name of its operation. It follows from its test, so saved plans also fit later recordings. */
  readonly id: string;
  /** The file and the title. Empty if the runner is not known. */
  readonly test: string;
  /** Such as `PUT /notes/{id}`. */
  readonly label: string;
  readonly isRead: boolean;
  readonly method: string;
  /** With the query. */
  readonly path: string;
  readonly headers: readonly (readonly [string, string])[];
  /** In base64. */
  readonly body: string;
  /** Of the answer that the test has got. */
  readonly status: number;
  readonly isAccepted: boolean;
  readonly atMs: number;
  /** What `Date.now()` gave the service. */
  readonly clockMs: number;
  /** The version of each table, or why the state is not known. */
  readonly state: readonly number[] | string;
}

export interface Suite extends States {
  readonly version: typeof SUITE_VERSION;
  /** See `StoredState`. */
  readonly database: string;
  readonly requests: readonly TestRequest[];
}

/** @param nth among the requests of its test with this label */
export function requestId(test: string, label: string, nth: number): string {
  const hash = createHash("sha256")
    .update(JSON.stringify([test, label, nth]))
    .digest("hex");
  return `${label
    .toLowerCase()
    .replaceAll(/[^a-z\d]+/g, "-")
    .slice(0, 40)
    .replace(/-$/, "")}-${hash.slice(0, 10)}`;
}

/** @param name as the machine file has it @throws WorkloadError */
export function readSuite(path: string, name: string): Suite {
  try {
    const suite = JSON.parse(readInput(path).toString()) as Suite;
    if (suite.version === SUITE_VERSION && Array.isArray(suite.requests)) return suite;
  } catch {}
  throw new WorkloadError(
    `${name} is missing, damaged, or from a newer cache-sim. Record it again: npx cache-sim record -- npm test`,
  );
}
