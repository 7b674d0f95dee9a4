/**
 * Implements `record`, which observes a running service, writes its machine file, and replays its requests in
 * simulation.
 */
import { existsSync, readdirSync } from "node:fs";
import { ownCommand } from "../../../campaign/report/text/command-line.ts";
import { readUserText, UnreadableError } from "../../../engine/files/env-file.ts";
import { stemOf } from "../../init/code-text.ts";
import { InitError, isFile, pathFrom } from "../../init/draft.ts";
import { rewrite } from "../../init/existing/rewrite.ts";
import { hasGuard, withRaisedGuards } from "../../init/existing/working-writes.ts";
import { libraryWrites } from "../../init/observe/library-routes.ts";
import { writingRoutes } from "../../init/observe/registered.ts";
import { prove } from "../../init/prove.ts";
import { writesOf } from "../../machine-file/tested/writes.ts";
import { basename, dirname, hostPath, join, resolve } from "../../nodejs/host/paths.ts";
import { isOfTests, isRecorded, replaceEntry } from "../../record/existing-file.ts";
import { proveWithLateProviders } from "../../record/late-providers.ts";
import { routesOf } from "../../record/never-called.ts";
import { folderOf, readRecording, TESTS } from "../../record/recording.ts";
import { noteLinks, noteRoutes, writeFiles, type Written } from "../../record/write-files.ts";
import { WorkloadError } from "../../workloads/generated-workload.ts";
import { type CliContext, printLines, toAction } from "../../../cli/context.ts";
import { EXIT, type ExitCode } from "../../../cli/exit-code.ts";
import { containerAdvice } from "./container-advice.ts";
import { recordSession, type RecordedSession } from "./record-session.ts";
import { onSignals } from "./watch-command.ts";
import { createStatusLine } from "../../../cli/status-line.ts";
import { UsageError } from "../../../cli/usage-error.ts";
import { countSearchedWrites, suggestedBudget } from "../init/count-searched-writes.ts";
import { changeLines, bulletLines, shownLine, trialLines } from "../init/init-text.ts";
import { replayTests } from "./replay-tests.ts";
import { withEntry } from "../../record/tests/test-recording.ts";
import type { RecordFlags } from "../routes.ts";

const MACHINE_FILE = /\.sim\.[cm]?[jt]s$/;

/**
 * Finds the `.sim.ts` file that describes the service of an earlier recording. Returns undefined if there is
 * none.
 */
function knownFile(root: string, ofTests?: boolean): string | undefined {
  const namesIn = (folder: string): string[] =>
    existsSync(hostPath(folder)) ? readdirSync(hostPath(folder)) : [];
  const written = namesIn(root).filter((name) => MACHINE_FILE.test(name) && isRecorded(root, name));
  const kept = namesIn(join(root, ".cache-sim")).flatMap((name) => /^(.*)\.recorded$/.exec(name)?.[1] ?? []);
  const isWanted = (file: string): boolean =>
    ofTests !== !(isOfTests(root, file) || isFile(join(root, folderOf(file), TESTS)));
  const files = (written.some(isWanted) ? written : kept.map((stem) => `${stem}.sim.ts`)).filter(isWanted);
  if (files.length > 1)
    throw new UsageError(
      `there are recordings of ${files.map(stemOf).join(" and ")}: choose one with --system ./${files[0]}`,
    );
  return files[0];
}

function lastRecording(root: string, file: string | undefined): RecordedSession {
  const recording = file === undefined ? undefined : readRecording(root, file);
  if (file === undefined || recording === undefined)
    throw new UsageError(
      "expected the command that starts your service, as in: npx cache-sim record -- npm run dev",
    );
  return { file, recording };
}

const wroteLines = ({ files, machines }: Pick<Written, "files" | "machines">): string[] => [
  `Wrote ${files.join(", ")}. Review and commit ${files.length === 1 ? "this file" : "these files"}.`,
  `Machines: ${machines.join(", ")}.`,
];

const pathOf = ({ process }: CliContext, root: string, file: string): string =>
  pathFrom(process.cwd(), join(root, file));

/** @param entry the absolute path given with `--entry` */
async function writeTests(
  context: CliContext,
  root: string,
  { file, recording }: RecordedSession,
  entry: string | undefined,
): Promise<ExitCode> {
  const path = pathOf(context, root, file);
  const given = withEntry(recording, root, entry);
  if (entry !== undefined && isOfTests(root, file)) replaceEntry(root, file, given.programs[0].entry);
  const status = createStatusLine(context.process.stderr);
  status.show("Replaying the requests of the tests in the simulator");
  const { written, tried } = await replayTests(root, file, path, given, context.process.stderr).finally(() =>
    status.clear(),
  );
  const works = tried.workedCount > 0;
  // If the advice is to rerun in a container, suggest `record` rather than `run`, because replaying the tests
  // also discovers the external services that they mock.
  const advice = works ? undefined : await containerAdvice(path, ["record"]);
  const lines = [
    "",
    ...wroteLines(written),
    ...(written.notes.length === 0 ? [] : ["", "To check:", ...bulletLines(written.notes)]),
    "",
    "In the simulator:",
    ...bulletLines(tried.notes),
    "",
    ...(advice?.lines ?? [
      works
        ? "Next, search for races and partial failures:"
        : "No write works. The recording is kept. After a repair, such as an edit of the file or another --entry FILE, this replays it again:",
      `  ${ownCommand(works ? "run" : "record", "--system", path)}`,
    ]),
  ];
  printShown(context.process.stdout, lines, root);
  return advice?.code ?? (works ? EXIT.ok : EXIT.violation);
}

/**
 * Writes the `.sim.ts` file that describes the recorded service, and the recorded requests. Then replays the
 * requests in the simulator, and reports which of them work.
 */
async function writeAndReplay(
  context: CliContext,
  root: string,
  { file, recording, sent }: RecordedSession,
): Promise<ExitCode> {
  const { stdout, stderr } = context.process;
  const print = (lines: readonly string[]): void => printShown(stdout, lines, root);
  const path = pathOf(context, root, file);
  const { files, machines, changes, notes } = await writeFiles(root, file, recording, sent);
  print([
    "",
    ...(sent === undefined ? wroteLines({ files, machines }) : [`Recreated the recorded state of ${file}.`]),
    ...(changes.length === 0 ? [] : ["", `Changes to ${file}:`, ...changes.flatMap(changeLines)]),
    ...(notes.length === 0 ? [] : ["", "To check:", ...bulletLines(notes)]),
    "",
  ]);
  const status = createStatusLine(stderr);
  status.show("Replaying the requests in the simulator");
  const proof = await (sent === undefined
    ? proveWithLateProviders(root, file, path, recording)
    : prove(path));
  const routes = proof.context === undefined ? [] : await routesOf(proof.context);
  status.clear();
  const tried = proof.outcomes.filter(({ hasNoRequest }) => hasNoRequest !== true);
  const uncalled = routes.length === 0 ? [] : noteRoutes(root, file, writingRoutes(routes));
  if (sent !== undefined) {
    if (routes.length === 0)
      print(["The service's routes could not be listed, so new ones are not reported.", ""]);
    if (uncalled.length > 0)
      print([
        `These writing routes are not tested, since ${files[1]} has no request for them:`,
        ...bulletLines(uncalled),
        "",
      ]);
    // Untested routes are no reason to fail here, because the bug search that runs next fails if fewer
    // writing routes work than before.
    return EXIT.ok;
  }
  noteLinks(root, file, recording, proof.learnedLinks?.() ?? []);
  const writes = writesOf(tried);
  const ofLibraries = libraryWrites(routes);
  const isBlocked = proof.share === 0 || writes.workedCount === 0;
  const hasNoWrite = writes.count === 0 && proof.problem === undefined;
  const advice =
    isBlocked && !hasNoWrite ? await containerAdvice(path, ["run", "--time-budget", "2m"]) : undefined;
  if (advice !== undefined) {
    print(["In the simulator:", ...bulletLines(proof.lines), "", ...advice.lines]);
    return advice.code;
  }
  const usageBefore = process.cpuUsage();
  const searchedWrites = isBlocked ? 0 : await countSearchedWrites(stderr, path);
  const { user, system } = process.cpuUsage(usageBefore);
  const budget = suggestedBudget((user + system) / 1000);
  const text = readUserText(join(root, file), file);
  const workingWrites = isBlocked ? 0 : writes.workedCount;
  const guards = withRaisedGuards(file, text, { workingWrites, searchedWrites });
  if (guards.text !== text) rewrite(join(root, file), guards.text);
  const raised = hasGuard(file, text, "workingWrites") ? guards.changes.flatMap(changeLines) : [];
  print([
    ...trialLines({
      status: isBlocked ? "blocked" : writes.workedCount < writes.count ? "works-in-part" : "works",
      trial: [...proof.lines],
      writes: writesOf([...tried, ...uncalled.map((label) => ({ label, hasNoRequest: true }))]),
    }),
    ...(raised.length === 0 ? [] : [`Changes to ${file}:`, ...raised, ""]),
    ...(guards.kept.length === 0 ? [] : ["Fewer writes than before:", ...bulletLines(guards.kept), ""]),
    ...(uncalled.length > 0
      ? [`Record again to add routes. ${files[1]} lists all that are missing.`, ""]
      : []),
    ...(ofLibraries === undefined ? [] : [`Not counted: ${ofLibraries}.`, ""]),
    ...(routes.length === 0 && proof.problem === undefined
      ? ["The routes of its framework cannot be listed, so it is not known which were never called.", ""]
      : []),
    ...(isBlocked
      ? [
          hasNoWrite
            ? "No write was recorded. Record again, and create, change and delete something."
            : "The recording is kept. After a repair, such as an edit of the file, this replays it again:",
          ...(hasNoWrite ? [] : [`  ${ownCommand("record", "--system", path)}`]),
        ]
      : [
          "Next, look for bugs. This searches for races and partial failures, then injects random faults:",
          `  ${ownCommand("run", "--system", path, "--time-budget", budget)}`,
        ]),
  ]);
  return isBlocked ? EXIT.violation : EXIT.ok;
}

async function record(context: CliContext, flags: RecordFlags, ...command: string[]): Promise<ExitCode> {
  const { process } = context;
  if (flags.system !== undefined && !/\.[cm]?[jt]s$/.test(flags.system))
    throw new UsageError(`--system ${flags.system}: expected a machine file, such as ./shop.sim.ts`);
  if (flags.send && command.length === 0)
    throw new UsageError("--send: expected the command that starts your service, after --");
  const root = dirname(resolve(process.cwd(), flags.system ?? "any"));
  const fileFor = (ofTests?: boolean): string | undefined =>
    flags.system === undefined ? knownFile(root, ofTests) : basename(flags.system);
  const entry = flags.entry === undefined ? undefined : resolve(process.cwd(), flags.entry);
  if (entry !== undefined && !isFile(entry))
    throw new UsageError(`--entry ${flags.entry}: there is no such file`);
  let onSignal = (signal: NodeJS.Signals): void => {
    printLines(process.stderr, [
      "interrupted: what was recorded is kept, and npx cache-sim record replays it",
    ]);
    process.exit(signal === "SIGINT" ? EXIT.sigint : EXIT.sigterm);
  };
  const release = onSignals(process, (signal) => onSignal(signal));
  context.takeOver();
  let ownCode: number | undefined;
  const onEnd = (code: number): void => void (ownCode = code || undefined);
  try {
    const afterwards = onSignal;
    const recorded =
      command.length === 0
        ? lastRecording(root, fileFor())
        : await recordSession(context, {
            root,
            fileFor,
            entry,
            command,
            flags,
            onEnd,
            listen: (listener = afterwards) => void (onSignal = listener),
          });
    const code = await (recorded.recording.tests
      ? writeTests(context, root, recorded, entry)
      : writeAndReplay(context, root, recorded));
    return (ownCode ?? code) as ExitCode;
  } catch (error) {
    const isOfUser = [InitError, UnreadableError, WorkloadError, UsageError].some(
      (kind) => error instanceof kind,
    );
    if (!isOfUser && ownCode === undefined) throw error;
    const lines = error instanceof UsageError ? error.lines : [(error as Error).message];
    printShown(process.stderr, lines, root);
    return (ownCode ?? EXIT.usage) as ExitCode;
  } finally {
    release();
  }
}

function printShown(stream: NodeJS.WriteStream, lines: readonly string[], root: string): void {
  printLines(
    stream,
    lines.map((line) => shownLine(line, root)),
  );
}

export default toAction(record);
