/** The CPU time that a machine needs for its work. Without it, a machine does any amount of work in no time. */
import { z } from "zod";
import { DURATION_MS_MAX } from "../quantities/quantity-text.ts";
import type { NetworkPort } from "./machine-env.ts";
import type { Processor } from "./processor.ts";

const cost = z
  .int()
  .min(0)
  .max(DURATION_MS_MAX * 1000);

export const cpuCostsSchema = z.strictObject({
  /** For an operation, on the machine that its client calls. */
  operationUs: cost,
  /** For a message, on the sender and again on the receiver. */
  messageUs: cost,
  /** For 1,000 bytes of a message, in addition. */
  kilobyteUs: cost,
  /** For a sync of the disk, apart from the wait for it. */
  syncUs: cost,
});

export type CpuCosts = z.infer<typeof cpuCostsSchema>;

export function frameCostUs({ messageUs, kilobyteUs }: CpuCosts, frame: Uint8Array): number {
  return messageUs + Math.round((kilobyteUs * frame.length) / 1000);
}

/** Charges for the frames of a system that has its own connections, where the machine only sees bytes. */
export function chargedPort(port: NetworkPort, costs: CpuCosts, processor: Processor): NetworkPort {
  return {
    ...port,
    send(to, frame) {
      processor.spend(frameCostUs(costs, frame));
      port.send(to, frame);
    },
    onFrame: (receive) =>
      port.onFrame((from, frame) => {
        processor.spend(frameCostUs(costs, frame));
        receive(from, frame);
      }),
  };
}
