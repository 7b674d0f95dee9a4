import { machineFault } from "./define-fault.ts";
import { amongShape } from "./fault-places.ts";

export const blockedLoop = machineFault({
  kind: "blocked-loop",
  summary:
    "A machine's event loop is blocked. Afterwards, as in Node.js, all overdue timers fire before any waiting input is read, so a timeout overtakes a response that arrived in time. Causes: a long calculation, synchronous I/O.",
  effect: "pause",
  scope: "cpu",
  destroys: "nothing",
  real: true,
  specShape: amongShape,
  start: (world, fault) =>
    world.machine(fault.machine).processor.impose(fault, { isPaused: true, runsTimersFirst: true }),
});
