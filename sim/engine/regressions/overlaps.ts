/**
 * Generates plans in which a second operation overlaps one of a failing plan. Shrinking leaves one operation
 * of each kind, so the plan cannot reject a fix that tracks only one at a time, such as a flag in place of a
 * counter.
 */
import type { Operation } from "../contract/history.ts";
import type { Plan } from "../contract/plan.ts";
import type { OperationChoice, Workload } from "../contract/workload.ts";
import { createDraw } from "../kernel/draw.ts";
import { withTimeToFinish } from "../shrink/time-to-finish.ts";
import type { Substitution } from "./substitutions.ts";

const READS_MAX = 4;

/**
 * Adds to each operation a second one of its kind, with the same key and machine, which starts just before
 * the first ends or halfway through it. The second may hide the damage when it ends. So the key is read as
 * soon as the first has ended, and again after each operation on that key that was still running then.
 *
 * @param history the operations of a run of `plan`. The slowest come first, because the faults have hit them
 */
export function* overlapsOf(
  plan: Plan,
  history: readonly Operation[],
  workload: Workload,
): Generator<Substitution> {
  if (plan.traffic !== undefined) return;
  const clientIds = Array.from(
    { length: plan.clients.length + 1 + READS_MAX },
    (_, at) => `added${at + 1}`,
  ).filter((id) => plan.clients.every((client) => client.id !== id));
  // Each write needs a value of its own, so the input of an operation cannot be copied.
  const secondId = `${clientIds[0]}#1`;
  const writes = workload.progress?.(plan, secondId, createDraw(plan.seed).at(secondId)) ?? [];
  const reading: OperationChoice[] = workload.audit === null ? [] : [{ f: workload.audit }];
  const choices = [...reading, ...writes, workload.deletion];
  const lengthOf = ({ callUs, returnUs }: Operation): number => returnUs - callUs;
  // A write after the faults would leave the replicas less time to converge than the plan grants them.
  const slowestFirst = history
    .filter((each) => lengthOf(each) > 1 && each.returnUs < plan.phases.healMs * 1000)
    .filter(({ machine }) => plan.cluster.machines.includes(machine))
    .sort((a, b) => lengthOf(b) - lengthOf(a));
  for (const { f, key, machine, callUs, returnUs } of slowestFirst) {
    const second = choices.find((each) => each?.f === f);
    if (second === undefined) continue;
    const reads = slowestFirst
      .filter((each) => each.key === key && each.callUs < returnUs && each.returnUs >= returnUs)
      .sort((a, b) => a.returnUs - b.returnUs)
      .slice(0, READS_MAX)
      .flatMap((each) => reading.map((choice) => ({ choice, atUs: each.returnUs + 1 })));
    for (const startUs of [returnUs - 1, Math.floor((callUs + returnUs) / 2)]) {
      const added = [{ choice: second, atUs: startUs }, ...reads].map(({ choice, atUs }, index) => {
        const client = clientIds[index] as string;
        return { id: `${client}#1`, client, atMs: atUs / 1000, key, ...choice };
      });
      const clients = [...plan.clients, ...added.map(({ client }) => ({ id: client, machine }))];
      yield {
        change: "an overlapping operation",
        plan: withTimeToFinish({ ...plan, clients, operations: [...plan.operations, ...added] }),
      };
    }
  }
}
