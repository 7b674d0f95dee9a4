/** The thread that loads a policy file and draws its plans, for `drawInThread`. */
import { type MessagePort, workerData } from "node:worker_threads";
import { declarationsOf, preparePlan } from "../../engine/registry/prepare-plan.ts";
import { systemOf } from "../../engine/registry/registry.ts";
import { withSubjectFiles } from "../../engine/registry/with-files.ts";
import type { DrawRequest } from "./draw-in-thread.ts";
import { registry } from "./registry.ts";

const { port, isDone } = workerData as { readonly port: MessagePort; readonly isDone: Int32Array };

async function draw({ scenario, system, ...choice }: DrawRequest): Promise<unknown> {
  // The error of a file that cannot be loaded is reported when the plan runs.
  const own = await withSubjectFiles(registry, [choice.policy]).catch(() => null);
  if (own === null) return null;
  const loaded = systemOf(own, { system });
  if (scenario !== undefined)
    return preparePlan(scenario, { ...choice, system: loaded, systems: own.systems });
  return JSON.parse(JSON.stringify({ ...declarationsOf(loaded, choice.policy), parameters: undefined }));
}

port.on("message", (request: DrawRequest) => {
  void draw(request)
    .catch((error: unknown) => (error instanceof Error ? error.message : String(error)))
    .then((result) => {
      port.postMessage(result);
      Atomics.store(isDone, 0, 1);
      Atomics.notify(isDone, 0);
    });
});
