/** The fields that all crash faults share: whether the machine's disk and kernel survive. */
import { z } from "zod";
import type { ValuesOf } from "./fault-kind.ts";

/** The scenario field `disk` of crashes after which a machine may keep its disk. */

export const keptOrLost = z
  .enum(["kept", "lost"])
  .default("lost")
  .describe(
    "Whether the machine still has its disk when it restarts. If the whole machine stops, what it had not synced is lost in part, or all of it.",
  );

/** The plan field `keepsDisk`. If it is missing or false, the crash also loses the disk. */
export const keepsDiskField = { keepsDisk: z.boolean().optional() };

export interface DiskSpec {
  readonly disk: "kept" | "lost";
}

interface Crash {
  readonly keepsDisk?: boolean | undefined;
}

/**
 * Converts a scenario's `disk` field to a plan's `keepsDisk` field, which is omitted unless the disk is kept.
 */
export function keepsDiskOf({ disk }: DiskSpec): { keepsDisk?: true } {
  return disk === "kept" ? { keepsDisk: true } : {};
}

export const crashTraits = {
  effect: "stop",
  scope: "machine",
  destroys: "disk",
  real: true,
  needsJournal: (fields: DiskSpec | Crash) =>
    "disk" in fields ? fields.disk === "kept" : fields.keepsDisk === true,
} as const;

/**
 * The scenario fields of crashes that may also kill only the process, and leave the machine's kernel running.
 */
export const crashShape = {
  disk: keptOrLost,
  stops: z
    .enum(["process", "machine"])
    .optional()
    .describe(
      "What dies. A killed process loses nothing that it wrote, and the kernel closes its connections in order. A machine loses unsynced data, and its connections are reset. Default: process for Node.js services, otherwise machine.",
    ),
};

/** The plan fields of those crashes. If `keepsKernel` is missing or false, the whole machine stops. */
export const crashFields = { ...keepsDiskField, keepsKernel: z.boolean().optional() };

export type StopsSpec = Pick<ValuesOf<typeof crashShape>, "stops">;

/**
 * Converts a scenario's `crashShape` to a plan's `crashFields`. `keepsKernel` is omitted unless only the
 * process stops.
 */
export function crashOf(spec: ValuesOf<typeof crashShape>): { keepsDisk?: true; keepsKernel?: true } {
  return { ...keepsDiskOf(spec), ...(spec.stops === "process" && { keepsKernel: true }) };
}
