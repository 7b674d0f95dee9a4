/** Follows a recorded command until it ends, or until the user ends it. */
import { setTimeout as sleep } from "node:timers/promises";
import { counted } from "../../campaign/report/text/units.ts";
import type { Session } from "../../services/record/session.ts";
import type { CliProcess } from "../context.ts";
import { UsageError } from "../usage-error.ts";
import type { UserCommand } from "./user-command.ts";

const POLL_MS = 25;
/** How long its processes get for each signal. */
const STOP_MS = 10_000;

export interface Watched {
  readonly session: Session;
  readonly command: UserCommand;
  /** Is aborted when the user has had enough. */
  readonly stop: AbortController;
  /** Whether `--send` makes the requests. */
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
 * Calls the listener for Ctrl-C and for a request to terminate. npx passes on a signal that this process has got already, so one
 * that follows within a second does not count.
 *
 * @returns what ends the listening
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
 * @param hasGotSignal whether the terminal has sent Ctrl-C to all processes
 * @param onEnd gets the exit code, if the command has ended by itself
 * @throws UsageError if it cannot be started. If the recorder fails, the command runs to its end first
 */
export async function watchCommand(
  { session, command, stop, isSending }: Watched,
  hasGotSignal: () => boolean,
  onEnd: (code: number) => void,
): Promise<void> {
  let code: number | undefined;
  let [failure, trouble] = [] as (Error | undefined)[];
  command.ended.then(
    (ended) => void (code = ended),
    (error: unknown) => void (failure = error as Error),
  );
  // A command such as `pm2 start` ends at once, and leaves its service running.
  const isOver = (): boolean =>
    code !== undefined &&
    !session.processes.all.some(({ pid, launch }) => launch !== undefined && session.running.includes(pid));
  // A script may leave the server of its tests running.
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
  // Its processes may end of Ctrl-C before this one hears of it.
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
