import type { Discard } from "../base/observe/statistics.ts";
import type { Cache } from "../node/cache.ts";
import type { Log } from "./log.ts";

const FULL =
  "the disk of the journal is full, so this node refuses writes; free some space, enlarge the disk, or delete keys";

/** Subscribes to the storage events, and also logs any that happened while the node was starting. */
export function logStorageEvents(cache: Cache, log: Log): void {
  let loggedProblem: string | undefined;

  function logDisk(): void {
    const { problem, error, refused } = cache.getStats().disk ?? {};
    if (problem === loggedProblem) return;
    loggedProblem = problem;
    if (problem === undefined) log("info", "the node can write its journal again");
    else if (problem === "full") log("error", FULL, { refused, error });
    else log("error", `the node cannot write its journal, and tries again: ${error}`);
  }

  function logDiscard({ reason, records, detail }: Discard): void {
    log("error", `the node discarded data: ${detail}`, { reason, records });
  }

  const { lastDiscard } = cache.getStats();
  if (lastDiscard !== undefined) logDiscard(lastDiscard);
  logDisk();
  cache.subscribe(logDisk, { type: "cache.disk." });
  cache.subscribe(
    (event) => {
      if (event.type === "cache.data.discarded") logDiscard(event);
    },
    { type: "cache.data.discarded" },
  );
}
