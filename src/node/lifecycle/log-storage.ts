import type { Discard } from "../../base/observe/statistics.ts";
import type { CacheNode } from "../cache-node.ts";
import type { Log } from "../../base/observe/reports.ts";

const FULL =
  "the disk of the journal is full, so this node refuses writes; free some space, enlarge the disk, or delete keys";

/** Subscribes to the storage events, and also logs any that happened while the node was starting. */
export function logStorageEvents({ state, subscriptions }: CacheNode, log: Log): void {
  let loggedProblem: string | undefined;

  function logDisk(): void {
    const { problem, error, refused } = state.deref().stats.disk ?? {};
    if (problem === loggedProblem) return;
    loggedProblem = problem;
    if (problem === undefined) log("info", "the node can write its journal again");
    else if (problem === "full") log("error", FULL, { refused, error });
    else log("error", `the node cannot write its journal, and tries again: ${error}`);
  }

  function logDiscard({ reason, records, detail }: Discard): void {
    log("error", `the node discarded data: ${detail}`, { reason, records });
  }

  const { lastDiscard } = state.deref().stats;
  if (lastDiscard !== undefined) logDiscard(lastDiscard);
  logDisk();
  subscriptions.subscribe(logDisk, { type: "cache.disk." });
  subscriptions.subscribe(
    (event) => {
      if (event.type === "cache.data.discarded") logDiscard(event);
    },
    { type: "cache.data.discarded" },
  );
}
