import { counter } from "./counter.ts";
import { etcd } from "./etcd.ts";
import { keyValue } from "./key-value.ts";
import { lock } from "./lock.ts";
import type { Model } from "./model.ts";
import { queue, unorderedQueue } from "./queue.ts";
import { casRegister, register } from "./register.ts";
import { set } from "./set.ts";

/** All models that `--model` can name. Register a new model here. */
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

/** Looks up a model, including `etcd`, which is implied by its format and not listed for `--model`. */
export function modelByName(name: string): Model | undefined {
  return [...models, etcd].find((model) => model.name === name);
}

/** Operations that the checkers in ../workloads support but no model does. */
export const WORKLOAD_OPERATIONS: readonly string[] = ["generate", "echo", "drain", "transfer"];

export function isKnownOperation(f: string): boolean {
  return models.some(({ names }) => Object.hasOwn(names, f)) || WORKLOAD_OPERATIONS.includes(f);
}

/** Whether some model defines an operation of this name that is not read-only. */
export function isChange(f: string): boolean {
  return models.some(({ names, queries }) => {
    const own = Object.hasOwn(names, f) ? names[f] : undefined;
    return own !== undefined && queries?.includes(own) === false;
  });
}
