/** CPU costs as a scenario writes them. */
import { z } from "zod";
import type { CpuCosts } from "../../world/machines/cpu-costs.ts";
import { duration } from "../../world/quantities/quantity.ts";

const cost = duration.prefault("0ms");

export const scenarioCpu = z
  .strictObject({
    operation: cost.describe("For an operation, on the machine that its client calls."),
    message: cost.describe("For a message, on the sender and again on the receiver."),
    kilobyte: cost.describe("For 1,000 bytes of a message, in addition."),
    sync: cost.describe("For a sync of the disk, apart from the wait for it (disk.sync)."),
  })
  .describe("CPU time. Each machine has one core, for which work queues. Default: work takes no time.")
  .transform(({ operation, message, kilobyte, sync }): CpuCosts => ({
    operationUs: Math.round(operation * 1000),
    messageUs: Math.round(message * 1000),
    kilobyteUs: Math.round(kilobyte * 1000),
    syncUs: Math.round(sync * 1000),
  }));
