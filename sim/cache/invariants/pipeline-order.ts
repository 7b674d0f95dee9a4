import { countingCalls } from "../../engine/check/decisive-reads.ts";
import { compareByTime } from "../../engine/check/certificate.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { Invariant, Violation } from "../../engine/contract/invariant.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { pipelineOrderOf } from "../adapter/cache-settings.ts";
import { mayBeAlone } from "../adapter/uses.ts";
import type { CommandResult, PipelineInput, PipelineRead } from "../workload/redis-input.ts";

const NAME = "pipeline-order";

const readIn = ({ output }: Operation): PipelineRead | null => (output ?? null) as PipelineRead | null;

/**
 * A pipeline's keys are never deleted. Once a client has seen one of its writes, every later read must see
 * the earlier ones, and every read must see acknowledged writes. Commands that failed or have unknown results
 * are unordered.
 *
 * Reports only the first violating pipeline.
 */
export const pipelineOrder: Invariant = {
  name: NAME,
  evidence: countingCalls("readPipeline"),
  summary: "A later write of a pipeline is never visible without the earlier writes that succeeded.",
  isUnconditional: true,
  isPrefixClosed: true,
  check({ history, plan }) {
    if (plan.protocol !== "redis") return [];
    const pipelines = history.filter(({ f }) => f === "pipeline");
    const reads = groupBy(history, (each) => (each.f === "readPipeline" ? (readIn(each)?.of ?? null) : null));
    // A node without peers writes a pipeline's keys in parallel, so a crash may keep any subset of them. Only
    // acknowledged commands must then be in order.
    const ordered: CommandResult[] = mayBeAlone(plan) ? ["ok"] : ["ok", "cut"];
    const order = pipelineOrderOf(plan);
    const isPromised = order !== "node";
    const found = pipelines.flatMap((pipeline) =>
      (reads.get((pipeline.input as PipelineInput).value) ?? []).flatMap(
        (read, _, all) => judge(pipeline, read, all, ordered) ?? [],
      ),
    );
    return found
      .slice(0, 1)
      .map((each) => (isPromised ? each : { ...each, endedBy: `--pipeline-order ${order}` }));
  },
};

function judge(
  pipeline: Operation,
  read: Operation,
  reads: readonly Operation[],
  ordered: readonly CommandResult[],
): Violation | null {
  const results = (pipeline.output ?? []) as readonly CommandResult[];
  const foundBy = (operation: Operation): readonly boolean[] => readIn(operation)?.found ?? [];
  const violation = (missed: number, though: string, ...others: Operation[]): Violation => ({
    invariant: NAME,
    key: null,
    summary: `${read.id} missed write ${missed + 1} of the pipeline ${pipeline.id}, though ${though}`,
    operations: [...new Set([pipeline, read, ...others])].sort(compareByTime),
    notes: [],
  });
  for (const [missed, result] of results.entries()) {
    if (foundBy(read)[missed] === true || !ordered.includes(result)) continue;
    if (result === "ok" && pipeline.returnUs < read.callUs)
      return violation(missed, "it had been acknowledged");
    // Compare with earlier reads, and also with this read itself. It requests the pipeline's later keys
    // first, so finding a later write and then missing an earlier one is a violation too.
    for (const before of reads.filter((other) => other === read || other.returnUs < read.callUs)) {
      const later = results.findIndex(
        (own, at) => at > missed && ordered.includes(own) && foundBy(before)[at],
      );
      if (later >= 0) return violation(missed, `${before.id} had found write ${later + 1}`, before);
    }
  }
  return null;
}
