import { counter } from "./counter.ts";
import { etcd } from "./etcd.ts";
import { keyValue } from "./key-value.ts";
import { lock } from "./lock.ts";
import type { Model } from "./model.ts";
import { queue, unorderedQueue } from "./queue.ts";
import { casRegister, register } from "./register.ts";
import { set } from "./set.ts";

/** Every model that `--model` can name. Adding one means writing its file and naming it here. */
export const models: readonly Model[] = [
  register,
  casRegister,
  keyValue,
  counter,
  set,
  queue,
  unorderedQueue,
  lock,
];

/** Also finds what only one format has, and `--model` does not need to name. */
export function modelByName(name: string): Model | undefined {
  return [...models, etcd].find((model) => model.name === name);
}

/** Operations of ../workloads that no model has. */
export const WORKLOAD_OPERATIONS: readonly string[] = ["generate", "echo", "drain", "transfer"];

/** Whether a model or a workload knows an operation of this name. */
export function isKnownOperation(f: string): boolean {
  return models.some(({ names }) => Object.hasOwn(names, f)) || WORKLOAD_OPERATIONS.includes(f);
}

/** Whether a model knows an operation as one that changes something and may answer no more than that it happened. */
export function isChange(f: string): boolean {
  return models.some(({ names, queries }) => {
    const own = Object.hasOwn(names, f) ? names[f] : undefined;
    return own !== undefined && queries?.includes(own) === false;
  });
}
