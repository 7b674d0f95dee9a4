/**
 * Determines which writes persist in a run without faults. After faults, the final check requires only those
 * writes to persist.
 */
import type { FailedField } from "../calls/procedure-calls.ts";
import { pushTo } from "../../engine/kernel/collections.ts";
import { waitUntilListening } from "./listening.ts";
import { type ExpectedResource, type RetryPolicy, readBack, type Reading } from "./read-back.ts";

type Reader = RetryPolicy & { readonly machine: string };

/**
 * This wait outlasts the built-in scenarios, so a resource that expires during one also expires in the
 * fault-free run.
 */
const EXPIRY_WAIT_MS = 30_000;

/**
 * Lets short-lived resources expire. Background work may end the program meanwhile, so this also waits for
 * its restart.
 */
export async function waitForExpiry(reader: Reader, port: number, hasResources: boolean): Promise<void> {
  const { client, machine } = reader;
  if (hasResources) await client.sleep(EXPIRY_WAIT_MS);
  await waitUntilListening(client, machine, port);
}

interface LastingWrites<Sent, Write> {
  /**
   * The writes whose resources were read back correctly at least once and never incorrectly, each with one
   * such read.
   */
  readonly writes: ReadonlyMap<Write, Reading<Sent>>;
  /** The read responses that showed that the other writes do not persist. */
  readonly exceptions: readonly Sent[];
}

/**
 * Determines which creations and deletions persist. Reads use a single machine, so that diverging replicas
 * are still reported later.
 *
 * @param writeOf returns the route or recorded step that wrote the resource
 * @param isHidden whether a resource was never readable, such as a draft
 */
export async function measureDurability<Sent, Write>(
  reader: Reader,
  resources: readonly ExpectedResource<Sent>[],
  writeOf: (resource: ExpectedResource<Sent>) => Write,
  isHidden: (creation: Sent) => boolean = () => false,
): Promise<Record<"created" | "deleted", LastingWrites<Sent, Write>>> {
  const readings = new Map<"created" | "deleted", Reading<Sent>[]>();
  for await (const reading of readBack(reader, [reader.machine], resources)) {
    const kind = reading.deletion === undefined ? "created" : "deleted";
    const isExcused = kind === "created" && reading.verdict === "broken" && isHidden(reading.creation);
    pushTo(readings, kind, isExcused ? { ...reading, verdict: "unknown" } : reading);
  }
  const judge = (all: readonly Reading<Sent>[] = []): LastingWrites<Sent, Write> => {
    const writes = new Map(
      all.filter(({ verdict }) => verdict === "met").map((each) => [writeOf(each), each]),
    );
    const wrong = all.filter(
      (each) => each.verdict !== "met" && (each.verdict !== "unknown" || !writes.has(writeOf(each))),
    );
    for (const each of wrong) writes.delete(writeOf(each));
    return { writes, exceptions: wrong.map(({ response }) => response) };
  };
  return { created: judge(readings.get("created")), deleted: judge(readings.get("deleted")) };
}

/** The names of the GraphQL fields that had an internal error in any of the responses. */
export const failedNamesIn = (
  responses: readonly { readonly failedFields?: readonly FailedField[] }[],
): Set<string> => new Set(responses.flatMap(({ failedFields = [] }) => failedFields.map(({ name }) => name)));
