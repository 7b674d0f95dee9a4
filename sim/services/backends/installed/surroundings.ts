/** Provides the network and clock for a `Gateway`, from either the real host or a simulated machine. */
import net from "node:net";
import type { Program } from "../../nodejs/program/program.ts";
import { type ProgramInstance, runningInstance } from "../../nodejs/program-instance.ts";
import type { NetworkAndClock } from "./gateway.ts";
import { simulatorFile } from "../../nodejs/host/paths.ts";

const TIMEOUT_MS_MAX = 2 ** 31 - 1;

export const THIS_COMPUTER: NetworkAndClock = {
  net,
  now: () => ({ monoMs: performance.now(), wallMs: Date.now() }),
  at(monoMs, work) {
    const timer = setTimeout(work, Math.min(Math.max(0, monoMs - performance.now()), TIMEOUT_MS_MAX));
    return () => clearTimeout(timer);
  },
};

/** Creates the program for a simulated machine that only hosts an installed server. */
export function serverProgram(
  begin: (surroundings: NetworkAndClock, instance: ProgramInstance) => void,
): Program {
  return {
    file: simulatorFile("dist/bundle/node.js"),
    start() {
      const instance = runningInstance() as ProgramInstance;
      const { timers } = instance.machine;
      const surroundings: NetworkAndClock = {
        net: instance.builtIn("net") as typeof net,
        now: () => timers.now(),
        at(monoMs, work) {
          const timer = timers.start("mono", monoMs, () => instance.enter(work));
          return () => void (instance.isOver || timers.stop(timer));
        },
      };
      instance.hold(1);
      begin(surroundings, instance);
      return Promise.resolve({});
    },
  };
}
