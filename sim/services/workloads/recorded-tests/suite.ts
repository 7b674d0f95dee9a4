/**
 * The file that `record` writes for a test suite: each request, with the stored state and time before it.
 * Contains secrets.
 */
import { createHash } from "node:crypto";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { readInput } from "../../nodejs/files/inputs.ts";
import { WorkloadError } from "../generated-workload.ts";
import type { States } from "./states.ts";

export const SUITE_VERSION = 1;

export interface TestRequest {
  /**
   * The request's id and operation name. It is derived from the test, so saved plans still match later
   * recordings.
   */
  readonly id: string;
  /** The test's file and title. Empty if the test runner is not recognized. */
  readonly test: string;
  /** The method and route, such as `PUT /notes/{id}`. */
  readonly label: string;
  readonly isRead: boolean;
  readonly method: string;
  /** The URL path, including the query string. */
  readonly path: string;
  readonly headers: readonly (readonly [string, string])[];
  /** The request body, base64-encoded. */
  readonly body: string;
  /** The response status that the test received. */
  readonly status: number;
  readonly isAccepted: boolean;
  readonly atMs: number;
  /** The value of `Date.now()` in the service when the request arrived. */
  readonly clockMs: number;
  /** The version index of each table, or a message that explains why the state is unknown. */
  readonly state: readonly number[] | string;
}

export interface Suite extends States {
  readonly version: typeof SUITE_VERSION;
  readonly database: string;
  readonly requests: readonly TestRequest[];
}

/** @param nth the request's position among the requests with this label in its test */
export function requestId(test: string, label: string, nth: number): string {
  const hash = createHash("sha256")
    .update(JSON.stringify([test, label, nth]))
    .digest("hex");
  const words = label.toLowerCase().replaceAll(/[^a-z\d]+/g, "-");
  return `${words.slice(0, 40).replace(/-$/, "")}-${hash.slice(0, 10)}`;
}

/** @param name the file name as written in the machine file @throws WorkloadError */
export function readSuite(path: string, name: string): Suite {
  const suite = tryOr(() => JSON.parse(readInput(path).toString()) as Suite | null, null);
  if (suite?.version === SUITE_VERSION && Array.isArray(suite.requests)) return suite;
  throw new WorkloadError(
    `${name} is missing, damaged, or from a newer cache-sim. Record it again: npx cache-sim record -- npm test`,
  );
}
