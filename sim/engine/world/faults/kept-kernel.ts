/** The parts that all crashes share which may kill only the process, and leave the kernel of its machine running. */
import { z } from "zod";

export const stopsShape = {
  stops: z
    .enum(["process", "machine"])
    .optional()
    .describe(
      "What dies. A killed process loses nothing that it wrote, and the kernel closes its connections in order. A machine loses unsynced data, and its connections are reset. Default: process for Node.js services, otherwise machine.",
    ),
};

/** The field in a plan. If it is missing or false, the whole machine stops. */
export const keepsKernelField = { keepsKernel: z.boolean().optional() };

export interface StopsSpec {
  readonly stops?: "process" | "machine" | undefined;
}

/** Converts the field from a scenario to a plan. Leaves it out if it has the default value. */
export function keepsKernelOf({ stops }: StopsSpec): { keepsKernel?: true } {
  return stops === "process" ? { keepsKernel: true } : {};
}
