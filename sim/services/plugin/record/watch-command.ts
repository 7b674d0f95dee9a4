/** Monitors a command that is being recorded, until it exits or the user stops it. */
import { setTimeout as sleep } from "node:timers/promises";
import { counted } from "../../../campaign/report/text/units.ts";
import type { Session } from "../../record/session.ts";
import type { CliProcess } from "../../../cli/context.ts";
import { UsageError } from "../../../cli/usage-error.ts";
import type { UserCommand } from "./user-command.ts";

const POLL_MS = 25;
/** How long to wait for the command's processes to exit after each signal. */
const STOP_MS = 10_000;

export interface WatchedCommand {
  readonly session: Session;
  readonly command: UserCommand;
  readonly stop: AbortController;
  /** Whether the requests come from `--send` rather than from the user. */
  readonly isSending: boolean;
}

function statusOf({ processes: { all }, failures, runsTests, capture }: Session, isSending: boolean): string {
  if (failures.size > 0) return "A data store was not copied, so this recording will not be kept";
  if (runsTests) return `Recording: ${counted(capture.requests.size, "request")} of tests`;
  const served = all.flatMap((each) => each.served);
  const [routes, writes] = [served, served.filter(({ isWrite }) => isWrite)].map(
    (some) => new Set(some.map(({ label }) => label)).size,
  ) as [number, number];
  return `Recording: ${counted(routes, "route")}, ${counted(writes, "write")}${isSending ? "" : ". Use each feature once, then press Ctrl-C"}`;
}

/**
 * Calls the listener on SIGINT, SIGTERM and SIGHUP. A signal within a second of the previous one is ignored,
 * because npx forwards signals that this process has already received.
 *
 * @returns a function that removes the listener
 */
export function onSignals(process: CliProcess, listener: (signal: NodeJS.Signals) => void): () => void {
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
  let lastMs = -Infinity;
  function onSignal(signal: NodeJS.Signals): void {
    if (performance.now() - lastMs > 1000) listener(signal);
    lastMs = performance.now();
  }
  for (const signal of signals) process.on(signal, onSignal);
  return () => signals.forEach((signal) => process.off(signal, onSignal));
}

/**
 * Records until the command exits or is stopped, then terminates its remaining processes.
 *
 * @param hasGotSignal whether the terminal has already sent Ctrl-C to all the processes
 * @param onEnd receives the exit code if the command exits without being stopped
 * @throws UsageError if the command cannot be started, or, once it has ended, if the recorder failed
 */
export async function watchCommand(
  { session, command, stop, isSending }: WatchedCommand,
  hasGotSignal: () => boolean,
  onEnd: (code: number) => void,
): Promise<void> {
  let code: number | undefined;
  let [failure, trouble] = [] as (Error | undefined)[];
  command.ended.then(
    (ended) => void (code = ended),
    (error: unknown) => void (failure = error as Error),
  );
  // Wait for the service's processes too, because a command such as `pm2 start` exits immediately and leaves
  // them running.
  const isOver = (): boolean =>
    code !== undefined &&
    !session.processes.all.some(({ pid, launch }) => launch !== undefined && session.running.includes(pid));
  // For tests, the command's own exit is enough, because a test script may leave its server running.
  const areTestsOver = (): boolean => code !== undefined && session.runsTests;
  do {
    await session.pause(POLL_MS);
    if (failure !== undefined) {
      command.release();
      throw new UsageError(`the command cannot be started: ${failure.message}`);
    }
    try {
      if (trouble === undefined) await session.step(stop.signal);
      command.showStatus(trouble === undefined ? statusOf(session, isSending) : "");
    } catch (error) {
      trouble = error as Error;
      session.end(true);
      command.say([`cache-sim: the recording has failed, and the service goes on: ${trouble.message}`]);
    }
  } while (!stop.signal.aborted && !isOver() && !areTestsOver());
  // Wait briefly, because Ctrl-C may kill the command's processes before this process receives the signal.
  await sleep(POLL_MS);
  if (!stop.signal.aborted) onEnd(code as number);
  command.release();
  session.release();
  for (const signal of [hasGotSignal() ? undefined : "SIGINT", "SIGTERM", "SIGKILL"] as const) {
    if (signal !== undefined && !isOver()) command.stop(signal, session.running);
    for (const endMs = performance.now() + STOP_MS; !isOver() && performance.now() < endMs;)
      await sleep(POLL_MS);
  }
  if (trouble !== undefined)
    throw new UsageError(`nothing is kept, since the recording has failed: ${trouble.message}`);
  if (session.runsTests && !stop.signal.aborted) await session.step(stop.signal);
  session.read();
}
