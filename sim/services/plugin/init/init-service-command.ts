/**
 * Implements `init service`, which writes or extends the file that tells the simulator how to run the user's
 * service. It then tests that file, and asks the user for anything missing.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { cache } from "../entries/cache-machine.ts";
import { visible } from "../../../campaign/report/text/visible.ts";
import { readUserText, UnreadableError } from "../../../engine/files/env-file.ts";
import { shippedFile } from "../../../engine/files/shipped-files.ts";
import { SystemFileError } from "../../../engine/registry/custom/own-system.ts";
import { mapLeaves } from "../../../engine/text/secrets.ts";
import { InitError, isFile, pathFrom } from "../../init/draft.ts";
import type { Change } from "../../init/existing/merge.ts";
import { isUneditedStub } from "../../init/existing/stub.ts";
import { hasGuard, withGuards } from "../../init/existing/working-writes.ts";
import { needsOfNewCheckout } from "../../init/new-checkout.ts";
import { keepRecordedValues, keepSecrets } from "../../init/private-files.ts";
import { type Proposal, propose } from "../../init/propose.ts";
import { failedProof, prove } from "../../init/prove.ts";
import { type Answers, BlockedError, type Question } from "../../init/questions.ts";
import type { InitResult } from "../../init/result.ts";
import { verdictOf } from "../../init/verdict.ts";
import { triedWritesOf, writesOf } from "../../machine-file/tested/writes.ts";
import { keepResultsAcross } from "../../nodejs/files/cached-result.ts";
import { ProgramError } from "../../nodejs/program/program-error.ts";
import { type CliContext, printLines, toAction } from "../../../cli/context.ts";
import { EXIT, type ExitCode } from "../../../cli/exit-code.ts";
import { catchInterrupt } from "../../../cli/interrupt.ts";
import { createStatusLine } from "../../../cli/status-line.ts";
import { UsageError } from "../../../cli/usage-error.ts";
import { writeProblem, writeOrThrow } from "../../../cli/write-problem.ts";
import { countSearchedWrites } from "./count-searched-writes.ts";
import {
  changeLines,
  plainText,
  proposalLines,
  questionLines,
  shownLine,
  proposalSummary,
  trialLines,
} from "./init-text.ts";
import { parseAnswers, type Terminal, interactiveTerminal } from "./read-answers.ts";
import { writeNewFile } from "../../../cli/commands/init/write-skeleton.ts";
import { basename, dirname, extname, hostPath, join, relative, resolve } from "../../nodejs/host/paths.ts";
import { commandLine, ownCommand } from "../../../campaign/report/text/command-line.ts";
import { rewrite } from "../../init/existing/rewrite.ts";
import { ANSWER_FLAGS, type InitServiceFlags } from "../routes.ts";

const BUILD_LINES_MAX = 30;

interface Conversation {
  readonly context: CliContext;
  readonly flags: InitServiceFlags;
  /** The `FILE` argument, exactly as the user typed it. */
  readonly program: string | undefined;
  readonly root: string;
  readonly terminal: Terminal | undefined;
  /** Prints lines to standard output, unless `--json` is set. */
  readonly print: (lines: readonly string[]) => void;
  readonly onWrite: (path: string) => void;
}

interface Round {
  readonly result: InitResult;
  readonly question: Question | undefined;
  readonly code: ExitCode;
}

async function initService(
  context: CliContext,
  flags: InitServiceFlags,
  program: string | undefined,
): Promise<ExitCode> {
  const { stdout } = context.process;
  const root = dirname(resolve(context.process.cwd(), flags.system ?? "any"));
  if (flags.system !== undefined && !/\.[cm]?[jt]s$/.test(flags.system))
    throw new UsageError(`--system ${flags.system}: expected a machine file, such as ./shop.sim.ts`);
  const plain = (text: string): string => plainText(text, root);
  const shown = (line: string): string => shownLine(line, root);
  const print = (lines: readonly string[]): void => printLines(stdout, flags.json ? [] : lines.map(shown));
  const terminal = flags.json ? undefined : interactiveTerminal(context.process);
  let answers = parseAnswers(flags);
  let written: string | undefined;
  const onWrite = (path: string): void => void (written = path);
  const interrupt = catchInterrupt(context.process, context.takeOver);
  interrupt.signal.addEventListener("abort", () => {
    const state =
      written === undefined || !existsSync(resolve(context.process.cwd(), written))
        ? "no machine file was written"
        : `${written} is written but not yet tested: run init again to try it`;
    printLines(context.process.stderr, [shown(`interrupted: ${state}`)]);
    context.process.exit(interrupt.exitCode);
  });
  try {
    for (;;) {
      const { result, question, code } = await goOn(
        { context, flags, program, root, terminal, print, onWrite },
        answers,
      );
      print(questionLines(result, terminal !== undefined));
      const given = question && (await terminal?.ask(question));
      if (given === undefined) {
        print(nextLines(result));
        if (flags.json) printLines(stdout, [JSON.stringify(mapLeaves(result, plain), null, 2)]);
        return code;
      }
      answers = withAnswer(answers, given, result.file !== null);
    }
  } finally {
    interrupt.release();
  }
}

/**
 * Merges the user's new answer with the earlier ones, because an account and a header may only work together.
 * Drops the answers that have already been written into the generated file that describes the service.
 */
function withAnswer(earlier: Answers, given: Answers, hasFile: boolean): Answers {
  const used = hasFile ? { build: undefined, curl: undefined, from: undefined, setup: undefined } : {};
  return { ...earlier, ...used, ...given, env: { ...earlier.env, ...given.env } };
}

async function goOn(conversation: Conversation, answers: Answers): Promise<Round> {
  const { context, flags, program, root, terminal, print } = conversation;
  const cwd = context.process.cwd();
  if (answers.build !== undefined) build(conversation, answers.build);
  const status = createStatusLine(context.process.stderr);
  let proposal: Proposal;
  try {
    proposal = await propose({
      root,
      file: flags.system && basename(flags.system),
      entry: program === undefined ? undefined : entryOf(program, cwd),
      answers,
      cache,
      onBoot: (count) => status.show(`Boot ${count} in the simulator`),
    }).finally(status.clear);
  } catch (error) {
    if (!(error instanceof BlockedError)) throw error;
    const { question } = error;
    const result = { ...NOTHING, question: questionOf(question, commandOf(conversation, answers)) };
    return { result, question, code: EXIT.usage };
  }
  const { discovery, before, text } = proposal;
  const path = pathFrom(cwd, join(root, proposal.file));
  const isAnswered = Object.keys(answers).some((way) => way !== "package");
  const willWrite = before === undefined || isUneditedStub(before) || flags.write || isAnswered;
  print(proposalLines(proposal, willWrite));
  const isChanged = text !== before;
  const isAllowed = willWrite || (isChanged && (await terminal?.confirm("Write them?")) === true);
  if (isAllowed) {
    conversation.onWrite(path);
    await write(conversation, proposal);
  }
  const isPending = isChanged && !isAllowed;

  status.show("A run without faults");
  const problem = discovery.refusalLoop ?? discovery.problem;
  const proof = problem === undefined ? await prove(path) : failedProof(problem);
  const writes = writesOf(proof.outcomes);
  const verdict = verdictOf(discovery, proof, triedWritesOf(proof.outcomes));
  const isBlocked = verdict.status === "blocked";
  const needs = isBlocked ? [] : await needsOfNewCheckout(path, isAllowed ? text : (before ?? ""), proof);
  status.clear();
  // Record in the service's definition file how many write requests work. Add that count to an existing file
  // only if the file is being changed anyway.
  const notesWrites =
    isAllowed &&
    !isBlocked &&
    proof.isGenerated &&
    (isChanged || hasGuard(proposal.file, text, "workingWrites"));
  const noted = notesWrites ? await noteGuards(conversation, proposal, path, writes.workedCount) : [];
  print(noted.length === 0 ? [] : [...noted.flatMap(changeLines), ""]);
  // Ask nothing while changes are still unwritten, because they may be enough to fix the problem.
  const question = isPending ? undefined : verdict.question;
  const command = commandOf(conversation, answers, path);
  const result: InitResult = {
    ...NOTHING,
    file: path,
    status: verdict.status,
    isWritten: (isChanged && isAllowed) || noted.length > 0,
    summary: proposalSummary(proposal),
    changes: [...proposal.changes, ...noted],
    notes: [...discovery.draft.notes],
    trial: [...proof.lines],
    writes,
    needs,
    question: question === undefined ? null : questionOf(question, command),
    next: isPending
      ? `${command} --write`
      : isBlocked
        ? null
        : ownCommand("run", "--system", path, "--time-budget", "2m"),
  };
  print(trialLines(result));
  // For compatibility, `init service FILE` exits with 0 whenever it creates a new definition file for the
  // service, even if the service cannot be tested yet.
  const isOk = !isBlocked || (program !== undefined && before === undefined);
  if (discovery.isUnloadable === true) return { result, question, code: EXIT.usage };
  return { result, question, code: isOk ? EXIT.ok : EXIT.violation };
}

/**
 * Runs the user's build command, which is all that `init` runs outside the simulator. Its output stays off
 * stdout.
 */
function build({ context, root, print }: Conversation, command: string): void {
  print([`Running ${command}`]);
  const { env, stderr } = context.process;
  const ended = spawnSync(command, {
    shell: true,
    cwd: hostPath(root),
    env,
    encoding: "utf8",
    input: "",
    maxBuffer: Infinity,
  });
  if (ended.status === 0) return;
  const output = `${ended.stdout}${ended.stderr}`.trimEnd().split("\n");
  printLines(stderr, output.slice(-BUILD_LINES_MAX).map(visible));
  throw new UsageError(`--build: the command ended with ${ended.signal ?? `code ${ended.status}`}`);
}

const NOTHING: InitResult = {
  kind: "cache-sim-init",
  version: 1,
  file: null,
  status: "blocked",
  isWritten: false,
  summary: [],
  changes: [],
  notes: [],
  trial: [],
  writes: { count: 0, workedCount: 0, causes: [] },
  needs: [],
  question: null,
  next: null,
};

async function write(
  { context, root }: Conversation,
  { file, before, text, secrets, requests }: Proposal,
): Promise<void> {
  const path = join(root, file);
  if (before !== undefined && readUserText(path, file) !== before)
    throw new UsageError(`${file} has changed while init ran, so it is left alone: run this again`);
  try {
    keepSecrets(root, file, secrets);
    if (requests !== undefined) {
      keepRecordedValues(join(root, requests.file), requests.values);
      rewrite(join(root, requests.file), requests.text);
    }
    if (before !== undefined && text !== before) rewrite(path, text);
  } catch (error) {
    throw error instanceof InitError ? error : new UsageError(writeProblem(file, error));
  }
  if (before === undefined) writeNewFile(context, relative(context.process.cwd(), path), text);
}

/**
 * Records in the service's definition file how many write requests work, and how many the search tests.
 * Returns the changes made, unless the file is new.
 */
async function noteGuards(
  { root, context }: Conversation,
  { file, before, text }: Proposal,
  systemPath: string,
  workingWrites: number,
): Promise<Change[]> {
  if (workingWrites === 0) return [];
  const isCounted = text !== before || hasGuard(file, text, "searchedWrites");
  const searchedWrites = isCounted ? await countSearchedWrites(context.process.stderr, systemPath) : 0;
  const path = join(root, file);
  if (readUserText(path, file) !== text) return [];
  const noted = withGuards(file, text, { workingWrites, searchedWrites });
  // The counts affect no run, so the first search need not repeat the runs without faults.
  if (noted.text !== text) writeOrThrow(file, () => keepResultsAcross(path, () => rewrite(path, noted.text)));
  return before === undefined || noted.text === text ? [] : noted.changes;
}

/** Returns the `init` command line that continues the setup of the same service. */
function commandOf({ flags, program }: Conversation, answers: Answers, path = flags.system): string {
  const words = [
    ...(program === undefined ? [] : ["service", program]),
    ...(answers.package === undefined ? [] : ["--package", answers.package]),
    ...(flags.system === undefined || path === undefined ? [] : ["--system", path]),
  ];
  return ownCommand("init", ...words);
}

function questionOf({ problem, ways, choices = [] }: Question, command: string): InitResult["question"] {
  return {
    problem,
    ways: ways.map((way, at) => {
      const { placeholder, brief } = ANSWER_FLAGS[way];
      const value = at === 0 && choices.length === 1 ? choices.join() : placeholder;
      return { flag: `--${way}`, command: `${command} ${commandLine([`--${way}`, value])}`, meaning: brief };
    }),
    choices: [...choices],
  };
}

function nextLines({ file, next }: InitResult): string[] {
  if (file === null) return [];
  if (next === null)
    return [
      "Or edit the file, and run init again: it keeps your edits. To see a run:",
      `  ${ownCommand("run", "calm", "--system", file, "--seed", "1")}`,
    ];
  return [
    next.endsWith(" --write")
      ? "The file is unchanged. To write the changes:"
      : "Next, look for bugs. This searches for races and partial failures, then injects random faults:",
    `  ${next}`,
  ];
}

function entryOf(program: string, root: string): string {
  const path = resolve(root, shippedFile(program, root) ?? program);
  if (!existsSync(path))
    throw new InitError(`FILE ${program}: there is no such file; paths start at ${root}`);
  if (isFile(path) && /^$|^\.[cm]?[jt]sx?$/.test(extname(path))) return path;
  throw new InitError(
    `FILE ${program}: expected the entry point of a Node.js program, such as src/server.ts`,
  );
}

export default toAction((context, flags: InitServiceFlags, program?: string) =>
  initService(context, flags, program).catch((error: unknown) => {
    const isOfUser = [InitError, UnreadableError, ProgramError, SystemFileError].some(
      (kind) => error instanceof kind,
    );
    throw isOfUser ? new UsageError((error as Error).message) : error;
  }),
);
