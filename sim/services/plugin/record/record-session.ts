/** Runs the user's command under the recorder, and adds the captured data to the project's recording. */
import { setTimeout as sleep } from "node:timers/promises";
import { counted } from "../../../campaign/report/text/units.ts";
import { visible } from "../../../campaign/report/text/visible.ts";
import { givenSecrets } from "../../../engine/text/secrets.ts";
import { isFile, type Variables } from "../../init/draft.ts";
import { keptSecrets } from "../../init/private-files.ts";
import { namesOf } from "../../init/project/starts.ts";
import { hostPath, join, resolve } from "../../nodejs/host/paths.ts";
import { SESSION } from "../../record/events.ts";
import { entryIn, isOfTests, isRecorded, recordedIn } from "../../record/existing-file.ts";
import { choosePrograms, type Project, type Starts, variablesOf } from "../../record/programs.ts";
import {
  readRecording,
  type ServiceRecording,
  recordingOf,
  saveRecording,
  withEarlier,
} from "../../record/recording.ts";
import { sendRequests, variablesIn } from "../../record/send.ts";
import { Session } from "../../record/session.ts";
import { isStore, storeKey } from "../../databases/live/peer.ts";
import { STARTUP_MS } from "../../workloads/listening.ts";
import { matching } from "../../workloads/recorded/load-recorded.ts";
import { readScript } from "../../workloads/recorded/read-script.ts";
import { readSources, type Sources } from "../../workloads/recorded/script/project-sources.ts";
import { type CliContext, printLines } from "../../../cli/context.ts";
import { UsageError } from "../../../cli/usage-error.ts";
import { createConsent, storeText } from "./consent.ts";
import { startCommand } from "./user-command.ts";
import { watchCommand, type WatchedCommand } from "./watch-command.ts";
import { testRecordingOf, withEntry } from "../../record/tests/test-recording.ts";
import type { RecordFlags } from "../routes.ts";

export interface RecordedSession {
  /** The machine file's path, relative to the project root. */
  readonly file: string;
  readonly recording: ServiceRecording;
  /** With `--send`, the variable values that were substituted into the request file. */
  readonly sent?: Readonly<Variables> | undefined;
}

interface Task {
  readonly root: string;
  /**
   * Returns the machine file given with `--system`, or else that of an earlier recording of the same kind
   * (tests or service).
   */
  readonly fileFor: (isOfTests: boolean) => string | undefined;
  /** The absolute path given with `--entry`. */
  readonly entry: string | undefined;
  readonly command: readonly string[];
  readonly flags: RecordFlags;
  /**
   * Replaces the signal listener. Calling it without a listener restores the default, which exits the
   * process.
   */
  readonly listen: (listener?: (signal: NodeJS.Signals) => void) => void;
  /** Receives the command's exit code if it exits without being stopped. */
  readonly onEnd: (code: number) => void;
}

const POLL_MS = 100;
/** If the service listens on a different port, wait this long for it to open the recorded port too. */
const OTHER_PORT_MS = 10_000;

/**
 * Reads the request file before the service starts. Returns a function that sends it and resolves to the
 * variables used.
 */
async function senderOf(
  { fileFor }: Task,
  project: Project,
): Promise<(watched: WatchedCommand) => Promise<Variables>> {
  const { root, shell } = project;
  const file = fileFor(false);
  const isOfService = file !== undefined && isRecorded(root, file) && !isOfTests(root, file);
  const { source, port: wanted, exclude = [] } = isOfService ? recordedIn(root, file) : {};
  if (file === undefined || source === undefined)
    throw new UsageError(
      "--send: there is no recorded machine file with a request file here: record once without --send",
    );
  const whole = await readScript(hostPath(join(root, source)), { name: source });
  const excluded = new Set(exclude.flatMap((pattern) => matching(whole.steps, pattern)));
  const script = { ...whole, steps: whole.steps.filter((step) => !excluded.has(step)) };
  return async ({ session, command, stop: { signal } }) => {
    const { all } = session.processes;
    const ports = (): number[] => all.flatMap((each) => (each.endMs === undefined ? [...each.ports] : []));
    const waitUntil = async (isDone: () => boolean, limitMs: number): Promise<void> => {
      for (const endMs = performance.now() + limitMs; !isDone() && performance.now() < endMs;)
        await sleep(POLL_MS, undefined, { signal });
    };
    await waitUntil(() => ports().length > 0, STARTUP_MS);
    await waitUntil(() => wanted === undefined || ports().includes(wanted), OTHER_PORT_MS);
    const port = ports().find((each) => each === wanted) ?? ports()[0];
    if (port === undefined)
      throw new UsageError(
        `--send: no Node.js process of the command has listened within ${STARTUP_MS / 1000} s`,
      );
    const own = variablesOf(
      all.filter((each) => each.ports.has(port)),
      project,
    );
    const known: NodeJS.ProcessEnv = { ...keptSecrets(root, file), ...own };
    const valueOf = (name: string): string => shell[name] || known[name] || "";
    const missing = variablesIn(script).filter((name) => valueOf(name) === "");
    if (missing.length > 0)
      throw new UsageError(
        `--send: ${source} needs these variables, such as an account of the test database: ${missing.join(", ")}`,
      );
    const given: Variables = Object.fromEntries(
      variablesIn(script).flatMap((name) => (name in own ? [] : [[name, valueOf(name)]])),
    );
    for (const value of Object.values(given)) givenSecrets.add(value);
    const { rejected, skipped } = await sendRequests(script, port, { ...own, ...given }, signal);
    command.say([
      `cache-sim: sent ${source}${rejected.length === 0 ? "" : `. The service has refused ${counted(rejected.length, "request")}:`}`,
      ...rejected.map((line) => visible(`  ${line}`)),
      ...(skipped.length === 0 ? [] : [`cache-sim: skipped ${counted(skipped.length, "request")}:`]),
      ...skipped.map((line) => visible(`  ${line}`)),
    ]);
    return given;
  };
}

/** Explains why nothing was recorded. @param exitCode the command's exit code, or 0 if it was stopped */
function whyEmpty({ processes: { all } }: Session, exitCode: number): string {
  if (exitCode !== 0)
    return `the command failed with exit code ${exitCode}. Its output above should say why. Check that it works without cache-sim`;
  if (all.length === 0)
    return "the command has started no Node.js process on this computer. Run the service itself outside of Docker, and let the command keep NODE_OPTIONS";
  return all.some(({ ports }) => ports.size > 0)
    ? "the service got no HTTP request. Use it while the command runs"
    : "no Node.js process of the command has listened on a port. A script that sets NODE_OPTIONS must append to its existing value";
}

/** @throws UsageError unless the session recorded everything that a machine file needs */
function requireWhole(session: Session, chosen: readonly Starts[], exitCode: number): void {
  const { all } = session.processes;
  if (session.isDamaged)
    throw new UsageError(
      "nothing is kept, since the recording could not be written whole: is the disk full?",
    );
  if (!session.runsTests && (chosen.length === 0 || session.begunMs === undefined))
    throw new UsageError(`nothing was recorded: ${whyEmpty(session, exitCode)}`);
  const stores = new Map(
    (session.runsTests ? all : chosen.flat()).flatMap(({ peers }) =>
      peers.filter(isStore).map((peer) => [storeKey(peer), peer] as const),
    ),
  );
  const failures = [...stores].flatMap(([key, peer]) =>
    session.failures.has(key) ? `  ${storeText(peer)}: ${session.failures.get(key)}` : [],
  );
  if (failures.length > 0)
    throw new UsageError(["nothing is kept, since the service's state could not be copied:", ...failures]);
}

/**
 * Picks the machine file for a new recording: the one that `init` wrote for this program, or else one named
 * after its package.
 */
function newFileOf(root: string, { programs: [{ entry, cwd }] }: ServiceRecording): string {
  const folder = resolve(root, cwd);
  const [ofProgram = "", ofPackage = "service.sim.ts"] = [resolve(root, entry), join(folder, "any")].map(
    (program) => `${namesOf({ launch: { program }, folder }, root)[0] ?? "service"}.sim.ts`,
  );
  return isFile(hostPath(join(root, ofProgram))) ? ofProgram : ofPackage;
}

/**
 * Saves a recording of tests, replacing any earlier one. Its machine file is separate from that of the
 * running service.
 */
function keepTests(session: Session, { root, fileFor, entry }: Task, now: ServiceRecording): RecordedSession {
  const file = fileFor(true) ?? newFileOf(root, now).replace(".sim.", "-tests.sim.");
  if (isRecorded(root, file) && !isOfTests(root, file))
    throw new UsageError(
      `${file} is a recording of the running service: name another file with --system, or add to it with --as service`,
    );
  const earlier = readRecording(root, file);
  const named =
    entry ?? (isOfTests(root, file) && now.programs[0].entry === "" ? entryIn(root, file) : undefined);
  const recording = withEntry({ ...now, tests: { ...earlier?.tests } }, root, named);
  saveRecording(root, file, hostPath(join(session.folder, SESSION.state)), recording, new Map());
  return { file, recording };
}

export async function recordSession({ process }: CliContext, task: Task): Promise<RecordedSession> {
  const { root, command: words, flags } = task;
  const { stdin, stderr, env: shell } = process;
  const isTerminal = stdin.isTTY && stderr.isTTY && (shell["CI"] ?? "") === "";
  if (!isTerminal && !flags.yes)
    throw new UsageError(
      "record copies the databases of your service, and asks first. Without a terminal it needs --yes: make sure that they are not production databases",
    );
  for (const file of flags.send ? [] : [false, true].flatMap((each) => task.fileFor(each) ?? []))
    readRecording(root, file);
  let sources: Sources | undefined;
  const mentions = (name: string): boolean => (sources ??= readSources({ folders: [root] })).has(name);
  const project = { root, shell, mentions };
  const send = flags.send ? await senderOf(task, project) : undefined;
  const stop = new AbortController();
  let hasGotSignal = false;
  const session = new Session(
    hostPath(join(root, ".cache-sim")),
    shell,
    createConsent(flags, {
      say: (lines) => command.say(lines),
      confirm: (lines, question) => command.confirm(lines, question, stop.signal),
    }),
    { without: flags.without, as: flags.send ? "service" : flags.as },
  );
  task.listen((signal) => {
    hasGotSignal ||= signal === "SIGINT" && stdin.isTTY && !stop.signal.aborted;
    // A second signal kills a service that ignored the first.
    if (stop.signal.aborted) command.stop("SIGKILL", session.running);
    stop.abort(signal);
  });
  printLines(stderr, [
    // Do not echo the command line, which may contain a password.
    "cache-sim: your command runs for real. It writes to its real database, and calls real providers.",
    ...(send === undefined
      ? ["cache-sim: unless it runs tests, use each feature of the service once, and then press Ctrl-C."]
      : []),
  ]);
  const command = startCommand(
    process,
    words,
    { ...shell, NODE_OPTIONS: session.nodeOptions(shell["NODE_OPTIONS"]) },
    isTerminal,
  );
  try {
    const watched = { session, command, stop, isSending: send !== undefined };
    const sending = send?.(watched).finally(() => stop.abort());
    sending?.catch(() => {});
    let exitCode = 0;
    await watchCommand(
      watched,
      () => hasGotSignal,
      (code) => task.onEnd((exitCode = code)),
    );
    if (send !== undefined && (!stop.signal.aborted || typeof stop.signal.reason === "string"))
      throw new UsageError(
        `--send: ${stop.signal.aborted ? "interrupted" : "the command has ended"} before all requests were sent`,
      );
    const sent = await sending;
    const chosen = session.runsTests ? [] : choosePrograms(session.processes.all);
    requireWhole(session, chosen, exitCode);
    if (session.runsTests) return keepTests(session, task, testRecordingOf(session, words, project));
    const now = recordingOf(session, chosen, words, project);
    const file = task.fileFor(false) ?? newFileOf(root, now);
    if (isOfTests(root, file))
      throw new UsageError(`${file} is a recording of tests: name another file with --system`);
    const earlier = readRecording(root, file);
    // Drop the requests that `--send` made, because the request file already contains them.
    const { recording, carried } = withEarlier(
      sent === undefined ? now : { ...now, requests: [], calls: [] },
      earlier,
    );
    saveRecording(root, file, hostPath(join(session.folder, SESSION.state)), recording, carried);
    return { file, recording, sent };
  } finally {
    stop.abort();
    session.end();
    task.listen();
  }
}
