/** Summarizes how much of a test suite is searched for bugs, and why the rest is not. */
import { counted, shortList } from "../../../engine/check/wording.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import { noteOf } from "../generated-workload.ts";
import { distinctOf, type Replays, REPLAYS_MAX } from "./choose.ts";
import type { TestRequest } from "./suite.ts";

export interface ReplaySummary {
  /**
   * The number of write routes that accepted a request in the tests. `workedCount` is how many also did in a
   * replay.
   */
  readonly writeCount: number;
  readonly workedCount: number;
  readonly notes: readonly string[];
}

const DETAIL_LENGTH_MAX = 160;

export function summaryOf(requests: readonly TestRequest[], replays: Replays): ReplaySummary {
  const labelsOf = (some: readonly Pick<TestRequest, "label">[]): string[] => [
    ...new Set(some.map(({ label }) => label)),
  ];
  const same = requests.filter(({ id }) => "kind" in (replays.get(id) ?? {}));
  const [writes = [], worked = []] = [requests, same].map((some) =>
    labelsOf(some.filter(({ isRead, isAccepted }) => isAccepted && !isRead)),
  );
  const leftOut = requests.flatMap((request) => {
    const replayed = replays.get(request.id);
    return replayed !== undefined && "cause" in replayed ? [{ ...request, ...replayed }] : [];
  });
  const causes = [...groupBy(leftOut, ({ cause }) => cause)].map(([cause, all]) => {
    const { test, detail } = all[0];
    const first = [test && `in ${test}`, shortened(detail, DETAIL_LENGTH_MAX)].filter(Boolean).join(": ");
    return `${counted(all.length, "request")} left out, since ${cause}: ${shortList(labelsOf(all))}${first && ` (${first})`}`;
  });
  const others = requests.filter(({ id }) => !replays.has(id));
  return {
    writeCount: writes.length,
    workedCount: worked.length,
    notes: [
      `replayed as in their tests: ${same.length} of ${counted(replays.size, "request")}, and ${worked.length} of ${counted(writes.length, "writing route")}. The search takes ${counted(distinctOf(requests, replays).size, "distinct request")}`,
      ...causes,
      ...noteOf(
        "not searched, since no replay is accepted",
        writes.filter((label) => !worked.includes(label)),
      ),
      ...noteOf(
        `${counted(others.length, "request")} not replayed, since the limit is ${REPLAYS_MAX.write} writes or ${REPLAYS_MAX.read} reads per route and status`,
        labelsOf(others),
      ),
    ],
  };
}
