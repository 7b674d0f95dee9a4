/** Runs a replay under a debugger. Virtual time needs no care: it only moves when the thread does. */
import inspector from "node:inspector";
import type { TraceSink } from "../../engine/kernel/trace-sink.ts";
import { type CliContext, printLines } from "../context.ts";
import type { ReplayFlags } from "../routes/replay.ts";
import { UsageError } from "../usage-error.ts";
import { breakAt } from "./break-at.ts";
import { pause } from "./pause.ts";

export interface Debugging {
  /** Call it just before the run, which passes its events to the result. */
  begin(): TraceSink;
  /** Node would not exit while a debugger is connected. */
  end(): void;
}

/** Whoever connects can run any code, so only this computer may. */
const HOST = "127.0.0.1";

/** Waits for a debugger. Call it before the user's code is loaded, which gets source maps only if the inspector is open. */
export function openInspector({ process, takeOver }: CliContext, flags: ReplayFlags): Debugging {
  const { inspectPort: port = process.debugPort } = flags;
  // An editor that launches the command has opened it, and has set its breakpoints.
  const isOurs = inspector.url() === undefined;
  if (isOurs) inspector.open(port, HOST);
  if (inspector.url() === undefined) {
    throw new UsageError(`cannot listen on ${HOST}:${port} for a debugger: choose another --inspect-port`);
  }
  // A handler of Ctrl-C could not run while the thread waits.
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
      // `$sim` has the event before a pause at it, and nothing of what comes next.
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

/** Keeps the global `$sim` current, and copies what programs print to the debugger's console. */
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
