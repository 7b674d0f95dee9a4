import { inspect } from "node:util";
import { ExitCode as ParserExitCode, run } from "@stricli/core";
import { otherVersionWarning } from "./library/installed-package.ts";
import { ARGUMENTS_VARIABLE } from "../engine/files/container.ts";
import { CACHE_VARIABLE } from "../engine/files/disk-cache-settings.ts";
import { app } from "./app.ts";
import { tuneV8 } from "./tune-v8.ts";
import type { CliProcess } from "./context.ts";
import { EXIT } from "./exit-code.ts";
import { commandPlugin } from "./plugin/registered-commands.ts";
import { takeFlag } from "./route.ts";

/**
 * Runs the command-line tool, then exits explicitly, because user code may have left a server or timer
 * running.
 *
 * @param takeOver removes the signal handlers that the launcher installed
 */
export async function main(process: NodeJS.Process, takeOver: () => void): Promise<void> {
  endQuietlyWhenNobodyReads(process);
  // Node's default handler would bypass `process.stderr`, and so print the error without redacting its
  // secrets.
  process.on("uncaughtException", (error) => {
    process.stderr.write(`${inspect(error)}\n`);
    process.exit(1);
  });
  tuneV8();
  takeArgumentsOfHost(process);
  const context = { process: process as CliProcess, takeOver };
  const [args, isUncached] = takeFlag(process.argv.slice(2), "--no-cache");
  // Use an environment variable, so that worker threads and child processes inherit the setting.
  if (isUncached) process.env[CACHE_VARIABLE] = "off";
  async function runApp(words: readonly string[]): Promise<void> {
    const warning = otherVersionWarning();
    if (warning !== null) process.stderr.write(`${warning}\n`);
    await run(app, words, context);
  }
  await (commandPlugin.start?.(args, context, runApp) ?? runApp(args));
  const code = documentedExitCode(process.exitCode);
  await Promise.all([process.stdout, process.stderr].map(written));
  process.exit(code);
}

/**
 * Inside the container, replaces the command-line arguments with those that the host passed in an environment
 * variable.
 */
function takeArgumentsOfHost({ argv, env }: NodeJS.Process): void {
  const fromHost = env[ARGUMENTS_VARIABLE];
  delete env[ARGUMENTS_VARIABLE];
  if (fromHost !== undefined) argv.splice(2, Infinity, ...(JSON.parse(fromHost) as string[]));
}

/** Resolves once the stream has flushed all pending output. */
function written(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => stream.write("", () => resolve()));
}

/**
 * Exits silently if the reader closes the pipe, as with `| head`, like any Unix tool. Other write errors are
 * reported.
 */
function endQuietlyWhenNobodyReads(process: NodeJS.Process): void {
  const { stdout, stderr } = process;
  for (const stream of [stdout, stderr]) {
    stream.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "EPIPE") process.exit(EXIT.sigpipe);
      if (stream === stdout) stderr.write(`cannot write the output: ${error.message}\n`);
      process.exit(EXIT.usage);
    });
  }
}

/** Maps the argument parser's negative exit codes to the documented ones. */
function documentedExitCode(code: number | string | null | undefined): number {
  if (code === ParserExitCode.UnknownCommand || code === ParserExitCode.InvalidArgument) return EXIT.usage;
  const number = Number(code ?? EXIT.ok);
  return number < 0 ? EXIT.internal : number;
}
