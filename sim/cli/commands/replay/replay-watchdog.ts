/** Starts `replay-thread.ts`, prints its output, and terminates it if its run hangs. */
import { Worker } from "node:worker_threads";
import { renderUnfinished } from "../../../campaign/report/run/replay-report.ts";
import { RUN_LIMIT_MS } from "../../../campaign/search/campaign.ts";
import { builtModule } from "../../../engine/files/package-files.ts";
import { RunawayError } from "../../../engine/kernel/kernel.ts";
import {
  addTimes,
  createMeter,
  LOOK_EVERY_MS,
  NO_TIME,
  overrunAdvice,
  overrunOf,
  overrunSummary,
  RECORDING_FACTOR,
  type TimeSpent,
} from "../../../engine/threads/run-limit.ts";
import { WorkerStartError } from "../../../engine/threads/worker-start-error.ts";
import { type CliContext, hasColours, pageFor, printLines } from "../../context.ts";
import { EXIT, type ExitCode } from "../../exit-code.ts";
import { catchInterrupt, type Interrupt } from "../../interrupt.ts";
import type { ReplayFlags } from "../../routes/replay.ts";

export type StreamName = "stdout" | "stderr";

export interface ReplaySetup {
  readonly flags: ReplayFlags;
  readonly words: readonly string[];
  readonly terminals: Readonly<Record<StreamName, { readonly columns: number; readonly isTTY: boolean }>>;
  /** Counters in shared memory: the runs started so far, and the heartbeats of the simulation kernel. */
  readonly counts: Readonly<Record<"runs" | "heartbeats", Int32Array>>;
}

export type ReplayMessage =
  | { readonly kind: "started" | "ran" }
  | { readonly kind: "output"; readonly stream: StreamName; readonly chunk: string | Uint8Array }
  /** A run has started. `heading` describes its plan, and is printed if the run hangs. */
  | { readonly kind: "running"; readonly heading: readonly string[] };

export async function replayInThread(
  { process, takeOver }: CliContext,
  flags: ReplayFlags,
  words: readonly string[],
): Promise<ExitCode> {
  const { stdout, stderr, env } = process;
  const terminalOf = (stream: NodeJS.WriteStream) => ({
    columns: stream.columns,
    isTTY: hasColours(stream, env),
  });
  const terminals = { stdout: terminalOf(stdout), stderr: terminalOf(stderr) };
  const counts = { runs: sharedCount(), heartbeats: sharedCount() };
  const entry = builtModule("replayer");
  const thread = new Worker(entry, {
    env,
    workerData: { flags, words, terminals, counts } satisfies ReplaySetup,
  });
  const state: ThreadState = { hasStarted: false, run: null, overdue: null, death: null };

  function watch(heading: readonly string[]): WatchedRun {
    const interrupt = catchInterrupt(process, takeOver);
    interrupt.signal.addEventListener("abort", () => void thread.terminate());
    const overdue = createDeadline(counts, flags.runLimit ?? RUN_LIMIT_MS);
    const timer = setInterval(() => {
      if ((state.overdue ??= overdue()) !== null) void thread.terminate();
    }, LOOK_EVERY_MS);
    return { heading, interrupt, timer };
  }

  function stopWatching(): void {
    clearInterval(state.run?.timer);
    state.run?.interrupt.release();
  }

  thread.on("error", (error: Error) => (state.death = error));
  thread.on("message", (message: ReplayMessage) => {
    if (message.kind === "output") process[message.stream].write(message.chunk);
    else if (message.kind === "running") state.run = watch(message.heading);
    else if (message.kind === "started") state.hasStarted = true;
    else if (state.overdue === null && state.run?.interrupt.exitCode === null) {
      stopWatching();
      state.run = null;
    }
  });
  const code = await new Promise<number>((resolve) => thread.once("exit", resolve));
  stopWatching();

  const { hasStarted, run, overdue, death } = state;
  if (!hasStarted) throw new WorkerStartError(entry, death);
  if (run === null) {
    if (death !== null) throw death;
    return code as ExitCode;
  }
  if (run.interrupt.exitCode !== null) {
    printLines(stderr, ["interrupted before the run ended: there is no result"]);
    return run.interrupt.exitCode;
  }
  const reason =
    overdue ?? `the thread of the run died: ${death?.message ?? `it ended itself, with code ${code}`}`;
  const lines = renderUnfinished(new RunawayError(reason), pageFor(stdout, env));
  printLines(flags.json ? stderr : stdout, [...run.heading, "", ...lines]);
  return EXIT.violation;
}

interface WatchedRun {
  readonly heading: readonly string[];
  readonly interrupt: Interrupt;
  readonly timer: NodeJS.Timeout;
}

interface ThreadState {
  hasStarted: boolean;
  /** The run in progress, or null before it starts and after it finishes normally. */
  run: WatchedRun | null;
  overdue: string | null;
  death: Error | null;
}

const sharedCount = (): Int32Array => new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));

/**
 * Returns a function to poll, which gives the reason why the run must be stopped, or null if it may continue.
 */
function createDeadline({ runs, heartbeats }: ReplaySetup["counts"], limitMs: number): () => string | null {
  const [ofRun, ofSilence] = [timeUnchanged(runs), timeUnchanged(heartbeats)];
  return () => {
    const silent = overrunOf(ofSilence(), limitMs);
    if (silent !== null) return `${overrunSummary(silent)}: ${overrunAdvice(silent)}`;
    const long = overrunOf(ofRun(), limitMs * RECORDING_FACTOR);
    return long && `${overrunSummary(long)}: a longer --run-limit allows more`;
  };
}

function timeUnchanged(count: Int32Array): () => TimeSpent {
  const meter = createMeter();
  let [value, spent] = [Atomics.load(count, 0), NO_TIME];
  return () => {
    const [before, step] = [value, meter()];
    value = Atomics.load(count, 0);
    return (spent = value === before ? addTimes(spent, step) : NO_TIME);
  };
}
