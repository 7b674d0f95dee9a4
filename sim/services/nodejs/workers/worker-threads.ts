/**
 * `node:worker_threads` for a simulated program. It hides the fact that the simulator itself may run on a
 * worker thread.
 */
import real from "node:worker_threads";
import { changedModule } from "../changed-module.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { refusal } from "../unsimulated-error.ts";
import { createChannels } from "./channels.ts";
import { receiveMessageOnPort } from "./ports.ts";
import { threadOf, Worker } from "./worker.ts";

export function createWorkerThreads(instance: ProgramInstance): typeof real {
  const { environmentData, ...thread } = threadOf(instance);
  return changedModule(real, {
    ...thread,
    ...createChannels(instance),
    isMainThread: instance.mainThread === instance,
    resourceLimits: {},
    Worker: new Proxy(Worker, {
      construct: (target, given: unknown[], newTarget) =>
        Reflect.construct(target, [instance, ...given], newTarget) as object,
    }),
    receiveMessageOnPort,
    getEnvironmentData: (key: unknown) => environmentData.get(key),
    setEnvironmentData: (key: unknown, value: unknown) => void environmentData.set(key, value),
    moveMessagePortToContext: refusal("worker_threads.moveMessagePortToContext"),
    postMessageToThread: refusal("worker_threads.postMessageToThread", undefined, "use a MessageChannel"),
  });
}
