import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { type CliContext, toAction } from "../../sim/cli/context.ts";
import { EXIT, type ExitCode } from "../../sim/cli/exit-code.ts";
import { UsageError } from "../../sim/cli/usage-error.ts";
import { FullDiskError, inTemporaryFolder, noteFullDisk } from "../../sim/engine/files/full-disk.ts";
import { writeFileWhole } from "../../sim/engine/files/write-file.ts";

const FULL =
  "cache-sim: the disk of the temporary folder /scratch is full: make room, or set TMPDIR to another folder\n";

async function ended(command: () => Promise<ExitCode>): Promise<[code: unknown, stderr: string]> {
  const process = { stdout: new PassThrough(), stderr: new PassThrough(), env: {}, exitCode: undefined };
  await toAction(command).call({ process } as unknown as CliContext);
  return [process.exitCode, String(process.stderr.read() ?? "")];
}

test.each([
  ["passes", () => Promise.resolve(EXIT.ok)],
  ["finds something", () => Promise.resolve(EXIT.violation)],
  ["blames the user", () => Promise.reject(new UsageError("setup has failed"))],
  ["throws", () => Promise.reject(new TypeError("it is undefined"))],
])(
  "a command that hits a full disk and then %s reports the folder; the next command is unaffected",
  async (_, end) => {
    expect(await ended(() => (noteFullDisk("/scratch"), end()))).toEqual([EXIT.usage, FULL]);
    expect(await ended(() => Promise.resolve(EXIT.ok))).toEqual([EXIT.ok, ""]);
  },
);

test.runIf(process.platform === "linux")(
  "writing to a full disk is reported with the file name and the usage exit code",
  async () => {
    expect(await ended(() => writeFileWhole("/dev/full", "text").then(() => EXIT.ok))).toEqual([
      EXIT.usage,
      "cannot write /dev/full: the disk is full\n",
    ]);
  },
);

const failing = (message: string) => () =>
  inTemporaryFolder("/scratch", () => {
    throw new Error(message);
  });

test('"No space left on device" becomes a FullDiskError, and other errors do not', () => {
  expect(failing("cat: write error: No space left on device")).toThrow(FullDiskError);
  expect(failing("EACCES: permission denied")).toThrow(/^EACCES/);
});
