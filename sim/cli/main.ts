import { inspect } from "node:util";
import { ExitCode as ParserExitCode, run } from "@stricli/core";
import { ARGUMENTS_VARIABLE } from "../engine/files/container.ts";
import { CACHE_VARIABLE } from "../engine/files/disk-cache-settings.ts";
import { app } from "./app.ts";
import { tuneV8 } from "./tune-v8.ts";
import type { CliProcess } from "./context.ts";
import { EXIT } from "./exit-code.ts";

/**
 * The whole command line tool. It ends the process: a file of the user's own may have left a server or a timer behind.
 *
 * @param takeOver ends the handling of signals by whoever started it
 */
export async function main(process: NodeJS.Process, takeOver: () => void): Promise<void> {
  endQuietlyWhenNobodyReads(process);
  // Node would print the error past the stream, and so with its secrets.
  process.on("uncaughtException", (error) => {
    process.stderr.write(`${inspect(error)}\n`);
    process.exit(1);
  });
  tuneV8();
  takeArgumentsOfHost(process);
  const context = { process: process as CliProcess, takeOver };
  const [others, isUncached] = takeFlag(process.argv.slice(2), "--no-cache");
  // Threads and processes find it in their environment.
  if (isUncached) process.env[CACHE_VARIABLE] = "off";
  const [args, wantsContainer] = takeFlag(others, "--container");
  if (wantsContainer && args.length > 0 && !args.includes("--help")) {
    await (await import("./container/run-in-container.ts")).default.call(context, args);
  } else {
    // A default command of the parser would take a mistyped command for a file.
    const isBareInit = args[0] === "init" && /^(?:--(?!help).*)?$/s.test(args[1] ?? "");
    await run(app, isBareInit ? ["init", "service", ...args.slice(1)] : args, context);
  }
  const code = documentedExitCode(process.exitCode);
  await Promise.all([process.stdout, process.stderr].map(written));
  process.exit(code);
}

/** In a container, they come in a variable. */
function takeArgumentsOfHost({ argv, env }: NodeJS.Process): void {
  const fromHost = env[ARGUMENTS_VARIABLE];
  delete env[ARGUMENTS_VARIABLE];
  if (fromHost !== undefined) argv.splice(2, Infinity, ...(JSON.parse(fromHost) as string[]));
}

/** For a flag that every command takes. */
function takeFlag(args: readonly string[], flag: string): [others: string[], isGiven: boolean] {
  const endOfFlags = args.includes("--") ? args.indexOf("--") : args.length;
  const others = args.filter((word, at) => word !== flag || at > endOfFlags);
  return [others, others.length < args.length];
}

/** Resolves when everything is written that was given to the stream. */
function written(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => stream.write("", () => resolve()));
}

/** With `| head` the reader goes away before the end; as with any Unix tool, that is not an error to talk about. */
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

/** The argument parser has negative codes of its own. */
function documentedExitCode(code: number | string | null | undefined): number {
  if (code === ParserExitCode.UnknownCommand || code === ParserExitCode.InvalidArgument) return EXIT.usage;
  const number = Number(code ?? EXIT.ok);
  return number < 0 ? EXIT.internal : number;
}
