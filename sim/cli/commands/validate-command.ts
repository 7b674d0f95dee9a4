import { availableParallelism } from "node:os";
import { renderValidation, validationSummary } from "../../cache/validation/validation-report.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { didYouMean, oneOf } from "../../engine/text/suggest.ts";
import { builtModule } from "../../engine/files/package-files.ts";
import { startThreads } from "../../engine/threads/worker-threads.ts";
import { performAll } from "../../experiments/study/pool.ts";
import type { StudyTask, StudyTaskResult } from "../workers/task.ts";
import type { Comparison } from "../../cache/validation/comparison.ts";
import { validationParts } from "../../cache/validation/index.ts";
import { formerTables, type ValidationTable, validationTables } from "../../cache/validation/tables.ts";
import { type CliContext, pageFor, printLines, toAction } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import { catchInterrupt } from "../interrupt.ts";
import { createStatusLine } from "../status-line.ts";
import { UsageError } from "../usage-error.ts";

export interface ValidateFlags {
  readonly trials: number;
  readonly workers?: number;
  readonly json: boolean;
}

/** Prints every published number beside the measured one. A difference is a failure. */
async function validate(
  { process, takeOver }: CliContext,
  flags: ValidateFlags,
  ...words: string[]
): Promise<ExitCode> {
  const { stdout, stderr } = process;
  const former = words.filter((word) => formerTables.includes(word));
  for (const word of former) printLines(stderr, [`${word}: this table is no longer part of the validation`]);
  const named = words.filter((word) => !former.includes(word));
  const tables = words.length === 0 ? validationTables : [...new Set(named.map(tableOf))];
  if (tables.length === 0) return EXIT.ok;
  const parts = validationParts(tables);
  const tasks = parts.map((part): StudyTask => ({ kind: "validation", part, trialCount: flags.trials }));
  const workers = flags.workers ?? availableParallelism();
  const pool = startThreads<StudyTask, StudyTaskResult>(
    builtModule("study-worker"),
    workers,
    builtModule("systems").href,
  );
  const interrupt = catchInterrupt(process, takeOver);
  const status = createStatusLine(stderr);
  let done: StudyTaskResult[];
  try {
    const onResult = (_result: StudyTaskResult, index: number): void =>
      status.show(`${index + 1} of ${tasks.length} parts`);
    done = await performAll(pool, tasks, onResult, interrupt.signal);
  } finally {
    status.clear();
    interrupt.release();
    await pool.close();
  }
  const findings = done.flatMap((result) => (result.kind === "validation" ? result.findings : []));
  if (done.length < tasks.length) {
    printLines(stderr, [`interrupted after ${done.length} of ${tasks.length} parts`]);
  }
  if (done.length === 0) return interrupt.exitCode ?? EXIT.sigint;
  const page = pageFor(stdout, process.env);
  printLines(
    stdout,
    flags.json
      ? [JSON.stringify(findings, null, 2)]
      : [...renderValidation(findings, page), validationSummary(findings)],
  );
  return interrupt.exitCode ?? exitCodeOf(findings);
}

/** A difference is a failure. Numbers without a verdict do not count. */
export function exitCodeOf(findings: readonly Pick<Comparison, "verdict">[]): ExitCode {
  return findings.some(({ verdict }) => verdict === "differs") ? EXIT.violation : EXIT.ok;
}

function tableOf(word: string): ValidationTable {
  const table = validationTables.find((each) => each === word);
  if (table !== undefined) return table;
  const expected = `expected ${oneOf("tables", validationTables)}, got "${word}"`;
  throw new UsageError([visible(`${expected}${didYouMean(word, validationTables)}`)]);
}

export default toAction(validate);
