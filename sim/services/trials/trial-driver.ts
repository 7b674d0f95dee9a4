import { AbortedError } from "../../engine/kernel/kernel.ts";
import { carryOut } from "../../engine/run/aim/inject.ts";
import type { RunDriver } from "../../engine/run/driver.ts";

/** Lets the host search its trials: it sends the requests, injects the faults, and says how long to wait. */
export const trialDriver: RunDriver = async (simulation, { isAborted }) => {
  const { plan, host, kernel, clients } = simulation;
  if (host?.runTrials === undefined)
    throw new RangeError(`${plan.system}: only simulated Node.js services have trials`);
  const pairs = await host.runTrials({
    send: clients.send,
    inject(effect, target, injection) {
      const [startMs, endMs] = [kernel.nowUs / 1000, injection.untilUs / 1000];
      const lastsMs = (injection.untilUs - kernel.nowUs) / 1000;
      carryOut(simulation, { kind: "aimed", startMs, endMs, effect, target, number: 1, lastsMs }, injection);
    },
    async wait(ms) {
      if (isAborted?.(kernel.nowUs) === true) throw new AbortedError("the run was stopped");
      await kernel.run(kernel.nowUs + Math.round(ms * 1000));
    },
  });
  return { pairs };
};
