import { z } from "zod";
import { amongShape } from "./fault-places.ts";
import { faultWindow, machineName, type FaultKind } from "./fault-kind.ts";

const ANY = "any";
const processName = z.string().min(1).max(64);

const faultSchema = z.strictObject({
  kind: z.literal("kill-process"),
  ...faultWindow,
  machine: machineName,
  /** The name of one of the system's background processes. With "any", the run chooses one. */
  process: processName,
});

type KillProcess = z.infer<typeof faultSchema>;

interface KillProcessSpec {
  readonly process: string;
}

export const killProcess = {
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
  faultSchema,
  machinesMin: 1,
  // The machine may need this very process to catch up.
  impairsNetwork: true,
  draw: (spec, { targets, draw, startMs, endMs }) => ({
    kind: "kill-process",
    startMs,
    endMs,
    machine: draw.pick("machine", targets),
    process: spec.process,
  }),
  machines: (fault) => [fault.machine],
  forgets: () => [],
  start: (world, fault) =>
    world.machine(fault.machine).killProcess(fault.process === ANY ? null : fault.process),
  stop: () => {},
} satisfies FaultKind<KillProcessSpec, KillProcess>;
