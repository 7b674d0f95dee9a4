/**
 * The last operation of a run. It signs in, reads back created and deleted resources, and repeats each
 * request that worked before.
 */
import { shortened } from "../../engine/text/shortened.ts";
import type { FailedField } from "../calls/procedure-calls.ts";
import { type Client, TIMEOUT_MS_MIN, TIMEOUTS } from "./generated-workload.ts";
import type { Problem } from "./problem-invariants.ts";
import { type ExpectedResource, isServerFailure, type RetryPolicy, readBack, retried } from "./read-back.ts";

/**
 * Matches field names that suggest expiry. A resource with such a field may legitimately be gone by the end
 * of the run.
 */
export const EXPIRY = /[eE]xpir|^ttl|_ttl|Ttl|TTL/;

/**
 * The minimum length of a string that identifies a resource in a response. Shorter strings may appear by
 * chance.
 */
export const MARK_LENGTH_MIN = 8;

/**
 * Whether a request that got this status may still take effect. Status 0 means that there was no response.
 */
export const isUndecided = (status: number): boolean => [0, 202, 408].includes(status) || status >= 500;

export interface Checked {
  reads: number;
  calls: number;
  /** False if the check stopped early, because of a 5xx or its deadline. */
  isComplete: boolean;
  readonly problems: Problem[];
}

export type LostEntry<Sent> = Readonly<Record<"post" | "listing", Sent>>;

/**
 * What the final check needs from a workload. `Sent` is the workload's type for a request with its response.
 */
export interface CheckTarget<Sent> {
  readonly machines: readonly string[];
  readonly isSequential?: boolean;
  readonly quote: (sent: Sent) => Quoted;
  /** Finds a GraphQL field of the response that has an internal error, and had none in the fault-free run. */
  readonly newlyFailedField: (sent: Sent) => FailedField | undefined;
  /** Starts a new session, if that worked in the fault-free run. Returns the failed request, if any. */
  readonly signIn: () => Promise<Sent | undefined>;
  /**
   * Returns the resources to read back. It is called after signing in, which may have switched to another
   * account.
   */
  readonly resources: () => readonly ExpectedResource<Sent>[];
  /** Finds entries that are missing from a list, for collections whose items cannot be read individually. */
  readonly lostEntries?: () => AsyncIterable<LostEntry<Sent>>;
  /**
   * Functions that resend the requests that never failed in the fault-free run. Each may depend on the
   * results of earlier ones.
   */
  readonly probes: () => Iterable<(attempt: number) => Promise<Sent>>;
}

/** @returns the problems found so far if the deadline expires first */
export async function runFinalCheck<Sent>(
  client: Client,
  deadlineMs: number,
  targetOf: (retries: RetryPolicy) => CheckTarget<Sent>,
): Promise<Checked> {
  const checked: Checked = { reads: 0, calls: 0, isComplete: false, problems: [] };
  // Cap the request timeout at a sixth of the deadline, because plans saved by older versions allow only six
  // timeouts.
  const timeoutMs = Math.min(deadlineMs / 6, Math.max(TIMEOUT_MS_MIN, deadlineMs / TIMEOUTS));
  // Allow time to recover: database drivers drop a dead connection only after 30 or 60 s, and the service
  // then works again.
  const recoveredAtMs = client.nowMs() + deadlineMs - 6 * timeoutMs;
  const retries = { client, timeoutMs, recoveredAtMs };
  const target = targetOf(retries);
  await Promise.race([
    check(target, { ...retries, isSequential: target.isSequential ?? false }, checked),
    client.sleep(deadlineMs * 0.99),
  ]);
  return { ...checked, problems: [...checked.problems] };
}

async function check<Sent>(target: CheckTarget<Sent>, retries: RetryPolicy, checked: Checked): Promise<void> {
  const { quote } = target;
  const { problems } = checked;
  const hasFailed = (sent: Sent): boolean => isServerFailure(quote(sent).status);
  // A status such as 401 or 429 decides, whatever errors come with it.
  const failedFieldOf = (sent: Sent): FailedField | undefined =>
    quote(sent).status < 300 ? target.newlyFailedField(sent) : undefined;
  const rejected = await target.signIn();
  if (rejected !== undefined && hasFailed(rejected))
    return void problems.push(lastingFailure(quote(rejected)));
  await checkResources(target, retries, checked);
  if (problems.some((problem) => problem.check === "no-lasting-5xx")) return;
  for await (const { post, listing } of target.lostEntries?.() ?? [])
    problems.push(lostWrite(quote(post), quote(listing), "unlisted"));
  for (const probe of target.probes()) {
    const sent = await retried(
      retries,
      probe,
      (each) => !hasFailed(each) && failedFieldOf(each) === undefined,
    );
    checked.calls++;
    if (hasFailed(sent)) return void problems.push(lastingFailure(quote(sent)));
    const field = failedFieldOf(sent);
    if (field !== undefined) return void problems.push(lastingFieldFailure(quote(sent), field));
  }
  checked.isComplete = true;
}

/** Reports at most one loss and one failing read for each route. */
async function checkResources<Sent>(
  { machines, resources, quote }: CheckTarget<Sent>,
  retries: RetryPolicy,
  checked: Checked,
): Promise<void> {
  const [lost, failed] = [new Set<string>(), new Set<string>()];
  const writeOf = ({ creation, deletion }: ExpectedResource<Sent>): Quoted => quote(deletion ?? creation);
  const isNeeded = (resource: ExpectedResource<Sent>): boolean => !lost.has(writeOf(resource).label);
  for await (const reading of readBack(retries, machines, resources(), isNeeded)) {
    const { result, verdict, response, creation, deletion, confirmLoss } = reading;
    if (result === "unknown") continue;
    if (result === "failed") {
      const { label } = writeOf(reading);
      if (!failed.has(label)) checked.problems.push(lastingFailure(quote(response)));
      failed.add(label);
      // In sequential mode, stop here, because retrying this failed read has used up the time for the
      // remaining reads.
      if (retries.isSequential === true) return;
    }
    checked.reads++;
    if (result === "failed" || verdict === "met") continue;
    const write = writeOf(reading);
    if (lost.has(write.label) || (deletion === undefined && (await confirmLoss?.()) === false)) continue;
    checked.problems.push(lostWrite(write, quote(response), result, quote(creation).operation));
    lost.add(write.label);
  }
}

/** A request and its response, formatted for a problem report. */
export interface Quoted {
  readonly label: string;
  /** The request with concrete ids, such as `GET /notes/7`. */
  readonly request: string;
  readonly operation: string;
  readonly status: number;
  readonly response: string;
}

const READ_RESULTS = {
  shown: "still finds it",
  missing: "finds nothing",
  empty: "finds nothing",
  other: "finds another resource with the same id",
  unlisted: "does not list it",
};

/**
 * The texts of a problem are recorded in the trace. Rewording one makes the traces that users have saved fail
 * to replay.
 */
const responseNote = (response: string): string => `The last answer: ${response}`;

/**
 * @param write the lost creation or deletion. For a deletion, `creator` is the operation that created the
 * resource
 */
function lostWrite(
  write: Quoted,
  read: Quoted,
  result: keyof typeof READ_RESULTS,
  creator?: string,
): Problem {
  return {
    check: result === "shown" ? "deleted-stays-deleted" : "created-stays-readable",
    route: write.label,
    summary: `${write.request} was acknowledged with ${write.status} (${write.operation}), but at the end ${read.request} ${READ_RESULTS[result]}`,
    note: responseNote(read.response),
    operations: [creator ?? [], write.operation].flat(),
  };
}

const lastingFailure = ({ label, request, response }: Quoted): Problem => ({
  check: "no-lasting-5xx",
  route: label,
  summary: `${request} kept failing until the end, when no fault was active`,
  note: responseNote(response),
  operations: [],
});

const MESSAGE_LENGTH_MAX = 300;

function lastingFieldFailure(quoted: Quoted, { name, message }: FailedField): Problem {
  const field = name === "" ? "a field" : `the field ${name}`;
  const response = `HTTP ${quoted.status}, but ${field} failed: ${shortened(message, MESSAGE_LENGTH_MAX)}`;
  return lastingFailure({ ...quoted, response });
}
