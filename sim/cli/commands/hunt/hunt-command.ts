import { startWorkers } from "../../../campaign/search/worker-pool.ts";
import { type CliContext, toAction } from "../../context.ts";
import type { ExitCode } from "../../exit-code.ts";
import type { HuntFlags } from "../../routes/hunt.ts";

/**
 * Starts the workers before importing the rest of the command, so that all threads load their code in
 * parallel.
 */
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
