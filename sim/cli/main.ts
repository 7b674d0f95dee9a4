import { inspect } from "node:util";
import { ExitCode as ParserExitCode, run } from "@stricli/core";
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
  const args = withoutCacheFlag(process);
  // A default command of the parser would take a mistyped command for a file.
  const isBareInit = args[0] === "init" && /^(?:--(?!help).*)?$/s.test(args[1] ?? "");
  await run(app, isBareInit ? ["init", "service", ...args.slice(1)] : args, {
    process: process as CliProcess,
    takeOver,
  });
  const code = documentedExitCode(process.exitCode);
  await Promise.all([process.stdout, process.stderr].map(written));
  process.exit(code);
}

/** Every command takes `--no-cache`. Threads and processes find it in their environment. */
function withoutCacheFlag({ argv, env }: NodeJS.Process): string[] {
  const args = argv.slice(2);
  const endOfFlags = args.includes("--") ? args.indexOf("--") : args.length;
  const others = args.filter((word, at) => word !== "--no-cache" || at > endOfFlags);
  if (others.length < args.length) env[CACHE_VARIABLE] = "off";
  return others;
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
