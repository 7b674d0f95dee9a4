/**
 * The worker thread in which `replay` loads and runs user code, and prints the result. `replay-watchdog.ts`
 * starts it.
 */
import process from "node:process";
import { inspect } from "node:util";
import { parentPort, workerData } from "node:worker_threads";
import { outputText } from "../../../engine/files/output.ts";
import { type CliProcess, toAction } from "../../context.ts";
import { replayPlan, type ReplaySupervisor } from "./replay-plan.ts";
import type { ReplayMessage, ReplaySetup, StreamName } from "./replay-watchdog.ts";

const { flags, words, terminals, counts } = workerData as ReplaySetup;
const post = (message: ReplayMessage): void => parentPort?.postMessage(message, []);

/**
 * Sends a stream's output to the main thread. Node's worker streams would buffer it, and reorder stdout and
 * stderr.
 */
function forward(stream: StreamName): void {
  Object.assign(process[stream], terminals[stream], {
    getColorDepth: () => 4,
    _writev(chunks: readonly { readonly chunk: string | Uint8Array }[], done: () => void) {
      for (const { chunk } of chunks) post({ kind: "output", stream, chunk });
      done();
    },
  });
}

/** No atomic operation is needed, because only this thread writes to the counter. */
function increment(count: Int32Array): void {
  count[0] = (count[0] as number) + 1;
}

const watchdog: ReplaySupervisor = {
  begin: (heading) => post({ kind: "running", heading: heading.map(outputText) }),
  nextRun() {
    increment(counts.runs);
    increment(counts.heartbeats);
  },
  heartbeat: () => increment(counts.heartbeats),
  end: () => post({ kind: "ran" }),
};

forward("stdout");
forward("stderr");
// Print uncaught errors here, because only this thread knows which secrets to redact from them.
process.on("uncaughtException", (error) => {
  process.stderr.write(`${inspect(error)}\n`);
  process.exit(1);
});
post({ kind: "started" });
const action = toAction((context, given: typeof flags) => replayPlan(context, given, words, watchdog));
await action.call({ process: process as CliProcess, takeOver() {} }, flags);
// Exit explicitly, because user code may have left a server or timer running.
process.exit();
