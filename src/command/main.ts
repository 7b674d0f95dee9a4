import { run } from "@stricli/core";
import { createApp, type ServerContext } from "./app.ts";
import { EXIT } from "./exit-code.ts";
import type { startNode } from "./start-node.ts";

/**
 * The entry point of `phyxius-cache`. It exits the process when the command has finished.
 *
 * @param start replaces `startNode`, for simulations
 */
export async function main(process: NodeJS.Process, start?: typeof startNode): Promise<void> {
  const [, program = "", ...args] = process.argv;
  let isIncomplete = false;
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    // `dev` ends when its reader has gone, as after `| head`, and that needs no warning.
    if (error.code === "EPIPE" && args[0] === "dev") return;
    // Keep running and warn once. A node must outlive the reader of its log, and a full disk under its log
    // file.
    if (!isIncomplete) process.stderr.write(`cannot write the output: ${error.message}\n`);
    isIncomplete = true;
  });
  // Ignore errors on stderr, which may be on the same full disk. There is nowhere else to report them.
  process.stderr.on("error", () => {});
  await run(createApp(program, args, start), args, { process: process as ServerContext["process"] });
  const code = Number(process.exitCode ?? EXIT.ok);
  // The argument parser uses negative exit codes for usage errors.
  process.exit(code < 0 ? EXIT.usage : code);
}
