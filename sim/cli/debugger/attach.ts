/**
 * Runs a replay under a debugger. Pausing does not disturb the run, because virtual time only advances while
 * the thread runs.
 */
import inspector from "node:inspector";
import type { TraceSink } from "../../engine/kernel/trace-sink.ts";
import { type CliContext, printLines } from "../context.ts";
import type { ReplayFlags } from "../routes/replay.ts";
import { UsageError } from "../usage-error.ts";
import { breakAt } from "./break-at.ts";
import { pause } from "./pause.ts";

export interface Debugging {
  /** Call this just before the run. Returns the sink to which the run must send its events. */
  begin(): TraceSink;
  /** Disconnects the debugger, because Node.js would not exit while one is connected. */
  end(): void;
}

/** Listen on loopback only, because anyone who connects to the inspector can run arbitrary code. */
const HOST = "127.0.0.1";

/**
 * Opens the inspector and waits for a debugger. User code only gets source maps if it is loaded after this
 * call.
 */
export function openInspector({ process, takeOver }: CliContext, flags: ReplayFlags): Debugging {
  const { inspectPort: port = process.debugPort } = flags;
  // If an editor launched this command, it has already opened the inspector and set its breakpoints.
  const isOurs = inspector.url() === undefined;
  if (isOurs) inspector.open(port, HOST);
  if (inspector.url() === undefined) {
    throw new UsageError(`cannot listen on ${HOST}:${port} for a debugger: choose another --inspect-port`);
  }
  // Restore the default Ctrl-C behaviour, because a handler cannot run while the thread waits for a debugger.
  takeOver();
  if (isOurs) {
    printLines(process.stderr, ["waiting for a debugger: open chrome://inspect, or attach your editor"]);
    inspector.waitForDebugger();
  }
  const stop = flags.breakAt === undefined ? null : breakAt(flags.breakAt);
  return {
    begin() {
      const progress = showProgress();
      if (isOurs && stop === null)
        pause("start", "The run has not begun. Set breakpoints in your files, then resume.");
      // Order the callbacks so that, when the debugger pauses at an event, `$sim` shows that event and
      // nothing later.
      return {
        step(step) {
          stop?.step?.(step);
          progress.step?.(step);
        },
        event(event) {
          if (event.index !== flags.breakAt) stop?.event(event);
          progress.event(event);
          if (event.index === flags.breakAt) stop?.event(event);
        },
      };
    },
    end() {
      stop?.end();
      if (isOurs) inspector.close();
    },
  };
}

/**
 * Keeps the global `$sim` up to date, and copies the simulated programs' output to the debugger's console.
 */
function showProgress(): TraceSink {
  const now = { timeMs: 0, activity: "setup", event: null as unknown };
  Object.defineProperty(globalThis, "$sim", { value: now, configurable: true });
  return {
    step({ timeUs, activity }) {
      now.timeMs = timeUs / 1000;
      now.activity = activity;
    },
    event(event) {
      now.event = event;
      if (event.kind !== "journal") return;
      const { type, text } = event.data as { readonly type: string; readonly text?: string };
      if (type !== "stdout" && type !== "stderr") return;
      inspector.console.log("%s", `#${event.index} ${event.timeUs / 1000} ms ${event.machine}: ${text}`);
    },
  };
}
