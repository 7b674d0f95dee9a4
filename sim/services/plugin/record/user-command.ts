/** Runs the user's command, keeping a status line below its output and pausing the output for prompts. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { constants } from "node:os";
import { createInterface } from "node:readline/promises";
import { writeUnchanged } from "../../../engine/files/output.ts";
import type { CliProcess } from "../../../cli/context.ts";
import { createStatusLine } from "../../../cli/status-line.ts";

export interface UserCommand {
  /** Resolves to the command's exit code, or rejects if it cannot be started. */
  readonly ended: Promise<number>;
  readonly showStatus: (text: string) => void;
  readonly say: (lines: readonly string[]) => void;
  /** Asks a yes/no question, and buffers the command's output until it is answered. Requires a terminal. */
  readonly confirm: (lines: readonly string[], question: string, signal: AbortSignal) => Promise<boolean>;
  /**
   * @param pids the command's descendant processes, which are signalled directly because a shell does not
   * forward signals
   */
  readonly stop: (signal: NodeJS.Signals, pids: readonly number[]) => void;
  /** Clears the status line, and stops forwarding terminal input. */
  readonly release: () => void;
}

const ASSIGNMENT = /^([A-Za-z_]\w*)=(.*)$/s;
const NEWLINE = 10;

/**
 * Spawns the command. Leading arguments such as `PORT=3000` set environment variables, and a lone argument is
 * run by the shell.
 */
function start(words: readonly string[], given: NodeJS.ProcessEnv, stdio: "pipe" | "inherit"): ChildProcess {
  if (words.length === 1) return spawn(words[0] as string, { env: given, stdio, shell: true });
  const count = Math.max(
    0,
    words.findIndex((word) => !ASSIGNMENT.test(word)),
  );
  const env = {
    ...given,
    ...Object.fromEntries(words.slice(0, count).map((word) => (ASSIGNMENT.exec(word) as string[]).slice(1))),
  } as NodeJS.ProcessEnv;
  const [command = "", ...args] = words.slice(count);
  if (process.platform !== "win32") return spawn(command, args, { env, stdio });
  // On Windows, batch files such as npm.cmd can only be started through a shell.
  const quoted = [command, ...args].map((word) =>
    /^[\w@+=:,./\\-]+$/.test(word) ? word : `"${word.replaceAll('"', '""')}"`,
  );
  return spawn(quoted.join(" "), { env, stdio, shell: true });
}

/**
 * @param isTerminal whether the terminal is interactive; if not, the command inherits this process's streams
 */
export function startCommand(
  { stdin, stdout, stderr }: CliProcess,
  words: readonly string[],
  env: NodeJS.ProcessEnv,
  isTerminal: boolean,
): UserCommand {
  const colours = isTerminal && env["NO_COLOR"] === undefined ? { FORCE_COLOR: "1" } : {};
  const child = start(words, { ...colours, ...env }, isTerminal ? "pipe" : "inherit");
  const line = createStatusLine(stderr, "when slow");
  let [status, isLineOpen] = ["", false];
  let held: (() => void)[] | undefined;

  function write(stream: NodeJS.WriteStream, chunk: Buffer | string): void {
    if (held !== undefined) return void held.push(() => write(stream, chunk));
    line.clear();
    // Strings are our own messages. Buffers are the command's output, which is passed through unchanged.
    if (typeof chunk === "string") stream.write(chunk);
    else writeUnchanged(stream, chunk);
    isLineOpen = typeof chunk !== "string" && chunk.at(-1) !== NEWLINE;
    if (isTerminal && !isLineOpen && status !== "") line.show(status);
  }
  const linesOf = (lines: readonly string[]): string => `${isLineOpen ? "\n" : ""}${lines.join("\n")}\n`;
  const passInput = (): unknown => child.stdin && stdin.pipe(child.stdin);
  child.stdout?.on("data", (chunk: Buffer) => write(stdout, chunk));
  child.stderr?.on("data", (chunk: Buffer) => write(stderr, chunk));
  child.stdin?.on("error", () => {});
  passInput();

  return {
    ended: new Promise((resolve, reject) => {
      child.on("error", reject);
      child.on("exit", (code, signal) => resolve(code ?? 128 + constants.signals[signal ?? "SIGTERM"]));
    }),
    showStatus(text) {
      if (text === status) return;
      status = text;
      if (held === undefined && !isLineOpen) line.show(text);
    },
    say: (lines) => write(stderr, linesOf(lines)),
    async confirm(lines, question, signal) {
      write(stderr, linesOf(lines));
      line.clear();
      held = [];
      stdin.unpipe();
      // With `terminal: false`, the terminal itself handles line editing, and Ctrl-C still signals every
      // process.
      const reader = createInterface({ input: stdin, output: stderr, terminal: false });
      const closed = new Promise<undefined>((resolve) => reader.once("close", () => resolve(undefined)));
      const answer = await Promise.race([closed, reader.question(`${question} [y/N] `, { signal })]).catch(
        () => undefined,
      );
      // Ctrl-D does not print a newline, so add one. After Ctrl-C, readline has already done so.
      if (answer === undefined && !signal.aborted) stderr.write("\n");
      reader.close();
      passInput();
      const waiting = held;
      held = undefined;
      for (const each of waiting) each();
      return /^y(?:es)?$/i.test(answer?.trim() ?? "");
    },
    stop(signal, pids) {
      const isRunning = child.exitCode === null && child.signalCode === null;
      for (const pid of new Set([isRunning ? child.pid : undefined, ...pids]))
        try {
          if (pid === undefined) continue;
          if (process.platform === "win32")
            spawnSync("taskkill", ["/pid", String(pid), "/t", "/f"], { stdio: "ignore" });
          process.kill(pid, signal);
        } catch {
          // The process has already exited.
        }
    },
    release() {
      status = "";
      line.clear();
      if (isTerminal) stdin.unpipe().pause();
    },
  };
}
