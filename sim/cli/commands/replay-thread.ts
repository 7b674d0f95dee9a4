/** The thread in which `replay` loads, runs and shows the user's own code. `replay-watchdog.ts` starts it. */
import process from "node:process";
import { inspect } from "node:util";
import { parentPort, workerData } from "node:worker_threads";
import { outputText } from "../../engine/files/output.ts";
import { type CliProcess, toAction } from "../context.ts";
import { replayPlan, type Watchdog } from "./replay-plan.ts";
import type { ReplayMessage, ReplaySetup, StreamName } from "./replay-watchdog.ts";

const { flags, words, terminals, counts } = workerData as ReplaySetup;
const post = (message: ReplayMessage): void => parentPort?.postMessage(message, []);

/** Node's own streams of a thread hold text back while the thread is busy, and lose the order between the two. */
function forward(stream: StreamName): void {
  Object.assign(process[stream], terminals[stream], {
    getColorDepth: () => 4,
    _writev(chunks: readonly { readonly chunk: string | Uint8Array }[], done: () => void) {
      for (const { chunk } of chunks) post({ kind: "output", stream, chunk });
      done();
    },
  });
}

/** Only this thread writes. */
function increment(count: Int32Array): void {
  count[0] = (count[0] as number) + 1;
}

const watchdog: Watchdog = {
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
// Only this thread knows the secrets that the error may have.
process.on("uncaughtException", (error) => {
  process.stderr.write(`${inspect(error)}\n`);
  process.exit(1);
});
post({ kind: "started" });
const action = toAction((context) => replayPlan(context, flags, words, watchdog));
await action.call({ process: process as CliProcess, takeOver() {} });
// The user's files may have left a server or a timer behind.
process.exit();
