/** The CPU time that a machine needs for its work. Without it, a machine does any amount of work in no time. */
import { z } from "zod";
import { DURATION_MS_MAX } from "../quantities/quantity-text.ts";

const measuredUs = z
  .number()
  .min(0)
  .max(DURATION_MS_MAX * 1000);
const wholeUs = measuredUs.int();

/** What is the same for all policies. */
export const systemCostsSchema = z.strictObject({
  /** For waking a process that had nothing to do. */
  wakeUs: measuredUs,
  /** For a system call on the socket to a peer. */
  readUs: measuredUs,
  writeUs: measuredUs,
  /** For writing the reply to a client. */
  replyUs: measuredUs,
  /** For 1,000 bytes that are read or written. */
  kilobyteUs: measuredUs,
  /** For an entry of the write-ahead log, and for 1,000 bytes of it. */
  appendUs: measuredUs,
  appendedKilobyteUs: measuredUs,
  /** For a sync of the disk, apart from the wait for it. */
  syncUs: measuredUs,
  /** For an operation, in its client. It counts only if machines share cores. */
  clientUs: measuredUs,
});

const messageCostSchema = z.strictObject({ eachUs: measuredUs, recordUs: measuredUs });

/** What the code of one policy costs. */
export const handlerCostsSchema = z.strictObject({
  /** On the machine that the client calls, with reading the request. All operations but `get` count as `set`. */
  getUs: measuredUs,
  setUs: measuredUs,
  /** On the receiver, by kind: for the message, and for each record in it. */
  messages: z.record(z.string().max(200), messageCostSchema),
  otherMessages: messageCostSchema,
});

export const CORES_MAX = 1024;

export const cpuCostsSchema = z.strictObject({
  /** For an operation, on the machine that its client calls. */
  operationUs: wholeUs,
  /** For a message, on the sender and again on the receiver. */
  messageUs: wholeUs,
  /** For 1,000 bytes of a message, in addition. */
  kilobyteUs: wholeUs,
  /** For a sync of the disk, apart from the wait for it. */
  syncUs: wholeUs,
  /** What `calibrate` has measured. It takes the place of the costs above. */
  measured: z.strictObject({ system: systemCostsSchema, handlers: handlerCostsSchema }).optional(),
  /** All machines share so many cores. Default: each has its own. */
  cores: z.int().min(1).max(CORES_MAX).optional(),
});

export type CpuCosts = z.infer<typeof cpuCostsSchema>;
export type SystemCosts = z.infer<typeof systemCostsSchema>;
export type HandlerCosts = z.infer<typeof handlerCostsSchema>;

/** What the cost of handling a message depends on. */
export interface MessageWork {
  readonly kind: string;
  readonly records: number;
}
