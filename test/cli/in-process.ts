import { PassThrough } from "node:stream";
import { run } from "@stricli/core";
import { app } from "../../sim/cli/app.ts";
import type { CliProcess } from "../../sim/cli/context.ts";

/**
 * Runs the command line in this process, which takes a tenth of the time. @param changed fields of the
 * process, such as `platform`
 */
export async function cliInProcess(args: readonly string[], changed: object = {}) {
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  const own = {
    ...Object.getOwnPropertyDescriptors(changed),
    stdout: { value: stdout },
    stderr: { value: stderr },
    exitCode: { value: undefined, writable: true },
  };
  const fake: CliProcess = Object.create(process, own);
  await run(app, args, { process: fake, takeOver: () => undefined });
  const read = (stream: PassThrough): string => String(stream.read() ?? "");
  return { code: fake.exitCode, stdout: read(stdout), stderr: read(stderr) };
}
