/**
 * Reads resources back to see whether they still exist. The fault-free run and the final check share these
 * rules.
 */
import type { Client } from "./generated-workload.ts";
import { fieldsOf, leavesOf } from "./openapi/json.ts";

export interface RetryPolicy {
  readonly client: Client;
  /** The timeout of one request. Retries continue for twice this long. */
  readonly timeoutMs: number;
  /** Requests that get a 5xx or no response are also retried until the client's clock reaches this time. */
  readonly recoveredAtMs?: number;
  /**
   * If true, requests are sent one at a time, with a pause before every retry. Needed to replay saved runs of
   * recordings.
   */
  readonly isSequential?: boolean;
}

/**
 * Calls `attempt` until `isGood` or time runs out, because a pool may still hold broken connections and a
 * replica may lag.
 */
export async function retried<T>(
  { client: { nowMs, sleep }, timeoutMs, recoveredAtMs = 0, isSequential = false }: RetryPolicy,
  attempt: (count: number) => Promise<T>,
  isGood: (result: T) => boolean,
  hasFailed: (result: T) => boolean = () => true,
): Promise<T> {
  const untilMs = nowMs() + 2 * timeoutMs;
  for (let count = Number(isSequential); ; count++) {
    const result = await attempt(count);
    if (isGood(result) || nowMs() >= Math.max(untilMs, hasFailed(result) ? recoveredAtMs : 0)) return result;
    await sleep(timeoutMs * Math.min(0.5, (count * count) / 250));
  }
}

/** Status 0 means that no response arrived. */
export const isServerFailure = (status: number): boolean => status === 0 || status >= 500;

/**
 * `other` is a successful response that does not contain the resource, and `empty` is an empty list.
 * `unknown` is a rejection that says nothing about the resource, such as 403 or 429.
 */
export type ReadResult = "shown" | "other" | "empty" | "missing" | "failed" | "unknown";

export function resultOfRead(
  { status, body }: { readonly status: number; readonly body: unknown },
  isAccepted: boolean,
  showsResource: () => boolean,
): ReadResult {
  if (isServerFailure(status)) return "failed";
  if (status === 404 || status === 410) return "missing";
  // Some services respond to an unknown id with 200 and `null`.
  if (status === 200 && leavesOf(body).length === 0 && !/true|false/.test(JSON.stringify(body ?? "")))
    return Array.isArray(fieldsOf(body)["data"] ?? body) ? "empty" : "missing";
  if (!isAccepted) return "unknown";
  return showsResource() ? "shown" : "other";
}

/**
 * A resource that must exist, or must be gone. `Sent` is the workload's type for a request with its response.
 */
export interface ExpectedResource<Sent> {
  readonly creation: Sent;
  /** The request that deleted the resource. If absent, the resource must exist. */
  readonly deletion?: Sent | undefined;
  /**
   * False if the response need not contain the resource itself, as when the read lists the resource's
   * comments.
   */
  readonly mustBeShown: boolean;
  readonly read: (machine: string) => Promise<{ readonly response: Sent; readonly result: ReadResult }>;
  /**
   * Resolves to false if the resource is unreadable for a harmless reason, such as being a draft. It may send
   * requests.
   */
  readonly confirmLoss?: () => Promise<boolean>;
}

export interface Reading<Sent> extends ExpectedResource<Sent> {
  readonly response: Sent;
  readonly result: ReadResult;
  readonly verdict: "met" | "broken" | "failed" | "unknown";
}

function verdictOf<Sent>(
  { deletion, mustBeShown }: ExpectedResource<Sent>,
  result: ReadResult,
): Reading<Sent>["verdict"] {
  if (result === "failed" || result === "unknown") return result;
  if (deletion !== undefined) return result === "shown" ? "broken" : "met";
  return result === "missing" || (mustBeShown && result !== "shown") ? "broken" : "met";
}

const APART_MS = 20;

/**
 * Reads each resource through every machine.
 *
 * @param isNeeded lets a sequential client skip reads, after the caller has seen the earlier results
 */
export async function* readBack<Sent>(
  retries: RetryPolicy,
  machines: readonly string[],
  resources: readonly ExpectedResource<Sent>[],
  isNeeded: (resource: ExpectedResource<Sent>) => boolean = () => true,
): AsyncGenerator<Reading<Sent>> {
  const read = (resource: ExpectedResource<Sent>, machine: string): Promise<Reading<Sent>> =>
    retried(
      retries,
      async () => {
        const seen = await resource.read(machine);
        return { ...resource, ...seen, verdict: verdictOf(resource, seen.result) };
      },
      ({ verdict }) => verdict === "met" || verdict === "unknown",
      ({ verdict }) => verdict === "failed",
    );
  if (retries.isSequential === true) {
    for (const resource of resources)
      for (const machine of machines) if (isNeeded(resource)) yield await read(resource, machine);
    return;
  }
  const apartMs = Math.min(APART_MS, retries.timeoutMs / 2 / resources.length);
  yield* await Promise.all(
    machines.flatMap((machine) =>
      resources.map(async (resource, index) => {
        await retries.client.sleep(index * apartMs);
        return read(resource, machine);
      }),
    ),
  );
}
