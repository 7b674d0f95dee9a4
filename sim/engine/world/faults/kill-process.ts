import { z } from "zod";
import { amongShape } from "./fault-places.ts";
import { machineFault } from "./machine-fault.ts";

const ANY = "any";
const processName = z.string().min(1).max(64);

export const killProcess = machineFault({
  kind: "kill-process",
  summary:
    "One of the system's background processes fails with an error at the start, and must be running again by the end. Cause: an unexpected exception in a thread that nothing supervises.",
  specShape: {
    ...amongShape,
    process: processName
      .prefault(ANY)
      .describe(
        'The name of a background process, such as "repair". Default: any, a different one each time.',
      ),
  },
  fields: {
    /** The name of one of the system's background processes. With "any", the run chooses one. */
    process: processName,
  },
  machinesMin: 1,
  // The machine may need this very process to catch up.
  impairsNetwork: true,
  draw: (spec) => ({ process: spec.process }),
  start: (world, fault) =>
    world.machine(fault.machine).killProcess(fault.process === ANY ? null : fault.process),
  stop: () => {},
});
