import { startWorkers } from "../../campaign/search/worker-pool.ts";
import type { Shard } from "../../engine/registry/job.ts";
import { type CliContext, toAction } from "../context.ts";
import type { ExitCode } from "../exit-code.ts";
import type { ReportOutput } from "../parse/parse-campaign-flags.ts";
import type { JobFlags } from "./prepare-campaign.ts";

export interface HuntFlags extends JobFlags {
  /** Milliseconds. */
  readonly for?: number;
  readonly folder: string;
  /** Of a new hunt. */
  readonly firstSeed?: number;
  /** Written at the end, beside the reports in the folder. */
  readonly output?: readonly ReportOutput[];
  readonly shard?: Shard;
  readonly workers?: number;
  readonly strict: boolean;
  /** Milliseconds. */
  readonly runLimit?: number;
}

/** The workers load their code at the same time as this thread. */
async function hunt(context: CliContext, flags: HuntFlags, ...words: string[]): Promise<ExitCode> {
  const first = startWorkers(flags.workers);
  try {
    const { runHunt } = await import("./run-hunt.ts");
    return await runHunt(context, flags, first, words);
  } finally {
    await first.close();
  }
}

export default toAction(hunt);
