import { isKnownOperation } from "../models/index.ts";
import type { Model } from "../models/model.ts";
import type { HistoryItem } from "./jsonl-history.ts";
import type { RecordedOperation } from "./recorded-history.ts";
import type { Remarks } from "./remarks.ts";

/**
 * Removes bystanders: named (non-numeric) processes whose operations are all unknown to the model and
 * indeterminate (`info`). Such a process is usually the test's nemesis, which kills and partitions machines.
 */
export function withoutBystanders(
  operations: RecordedOperation[],
  model: Model | undefined,
  remarks: Remarks | undefined,
): RecordedOperation[] {
  const clients = new Set(
    operations.filter((operation) => !mayBeNemesis(operation, model)).map(({ process }) => process),
  );
  const left = operations.filter(({ process }) => clients.has(process));
  if (left.length === 0 || left.length === operations.length) return operations;
  if (remarks !== undefined) remarks.nemesisEventCount += 2 * (operations.length - left.length);
  return left;
}

/**
 * The streaming form of `withoutBystanders`. A process's operations are buffered until it turns out to be a
 * client.
 */
export async function* streamWithoutBystanders(
  items: AsyncIterable<HistoryItem>,
  model: Model | undefined,
  remarks: Remarks,
): AsyncGenerator<HistoryItem> {
  const clients = new Set<string>();
  const heldOf = new Map<string, RecordedOperation[]>();
  for await (const item of items) {
    if (!("clockSkewMs" in item) && !clients.has(item.process)) {
      const held = heldOf.get(item.process) ?? [];
      if (mayBeNemesis(item, model)) {
        held.push(item);
        heldOf.set(item.process, held);
        continue;
      }
      clients.add(item.process);
      heldOf.delete(item.process);
      yield* held;
    }
    yield item;
  }
  const left = [...heldOf.values()].flat();
  if (clients.size === 0) yield* left;
  else remarks.nemesisEventCount += 2 * left.length;
}

/**
 * Whether an operation may come from a nemesis: it is indeterminate, unknown to the model, and its process is
 * not a number.
 */
export function mayBeNemesis({ process, f, result }: RecordedOperation, model: Model | undefined): boolean {
  if (result !== "indeterminate" || /^\d+$/.test(process)) return false;
  return !(model === undefined ? isKnownOperation(f) : Object.hasOwn(model.names, f));
}
