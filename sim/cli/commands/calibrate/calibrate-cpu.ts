import { accessSync, constants, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, resolve } from "node:path";
import { accuracyLines } from "../../../cache/calibration/accuracy-lines.ts";
import { calibrateCpu } from "../../../cache/calibration/calibrate-cpu.ts";
import { CalibrationError } from "../../../cache/calibration/real-cluster.ts";
import { visible } from "../../../campaign/report/text/visible.ts";
import { subjectBaseName } from "../../../engine/contract/subject-text.ts";
import type { System } from "../../../engine/contract/system.ts";
import { calibratedName } from "../../../engine/plan/scenario/calibration.ts";
import { type CliContext, printLines, printText } from "../../context.ts";
import { EXIT, type ExitCode } from "../../exit-code.ts";
import { soundPolicies, subjectProblems } from "../../known.ts";
import type { CalibrateFlags } from "../../routes/calibrate.ts";
import { UsageError } from "../../usage-error.ts";
import { registryFor, subjectPath } from "../../user-subjects.ts";
import { requireWritableFolder, tryWrite, writeOrThrow } from "../../write-problem.ts";
import { readCalibration } from "../../../engine/files/read-calibration.ts";
import { saysDiskIsFull } from "../../../engine/files/full-disk.ts";
import { beginProgress } from "../../interrupt.ts";

const REPLICAS = 3;

export async function calibrateCpuCosts(
  context: CliContext,
  file: string,
  flags: CalibrateFlags,
): Promise<ExitCode> {
  const { stdout, stderr } = context.process;
  const cwd = context.process.cwd();
  const { policy: named = soundPolicies, folder = tmpdir() } = flags;
  const problems = named.flatMap((policy) => subjectProblems("--policy", policy, REPLICAS));
  if (problems.length > 0) throw new UsageError(problems);
  const policies = [...new Set(named.map((policy) => subjectPath(policy, cwd)))];
  const system = await cacheWith(policies);
  const path = resolve(cwd, file);
  requireWritableFolder(dirname(path));
  requireReplaceable(file, path);
  // The trailing slash makes the check fail if the path is a regular file.
  for (const each of [dirname(path), folder])
    writeOrThrow(each, () => accessSync(`${each}/`, constants.W_OK));

  const work = beginProgress(context, "at once");
  try {
    const onProgress = (text: string): void => work.show(visible(text));
    const calibrated = await calibrateCpu(system, policies, { folder, signal: work.signal, onProgress });
    work.clear();
    printLines(stdout, accuracyLines(calibrated));
    const unwritten = await tryWrite(path, `${JSON.stringify(calibrated.calibration, null, 2)}\n`);
    if (unwritten.length > 0) throw new UsageError(unwritten);
    printLines(stdout, [
      "",
      visible(`Use it in a study or a scenario: cpu: { calibration: ${JSON.stringify(file)} }`),
    ]);
    return EXIT.ok;
  } catch (error) {
    work.clear();
    if (saysDiskIsFull(String(error)))
      throw new UsageError(
        `the disk of ${folder} is full: make room, or give another --folder; ${file} was not written`,
      );
    if (work.exitCode === null && !(error instanceof CalibrationError)) throw error;
    printText(
      stderr,
      `${work.exitCode === null ? (error as Error).message : "interrupted"}; ${file} was not written`,
    );
    return work.exitCode ?? EXIT.violation;
  } finally {
    work.release();
  }
}

async function cacheWith(policies: readonly string[]): Promise<System> {
  const [cache] = (await registryFor(policies)).systems as readonly [System];
  for (const policy of policies) {
    if (!cache.policies.some(({ name }) => name === subjectBaseName(policy)))
      throw new UsageError(
        `--policy ${policy}: this is a system, not a policy; only policies of the cache can be calibrated`,
      );
    const twin = policies.find(
      (other) => other !== policy && calibratedName(other) === calibratedName(policy),
    );
    if (twin !== undefined)
      throw new UsageError(
        `--policy ${policy} and ${twin}: a calibration identifies policies by file name, so rename one`,
      );
  }
  return cache;
}

/** Refuses to overwrite anything but a calibration, in case the user has passed an input file by mistake. */
function requireReplaceable(file: string, path: string): void {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found?.isDirectory() === true)
    throw new UsageError(`--cpu ${file}: a directory: expected the file to write`);
  if (found?.isFile() === true && found.size > 0 && !readCalibration(path).ok)
    throw new UsageError(
      `--cpu ${file}: this file is not a calibration, and would be overwritten: name another one, or remove it`,
    );
}
