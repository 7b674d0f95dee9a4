import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import process from "node:process";
import { createInterface } from "node:readline";
import type { Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import type { ProgramStart } from "../../engine/contract/programs.ts";
import { killGroup, signalGroup } from "./kill-group.ts";
import { GO_ON } from "./link.ts";
import type { Reaper } from "./reaper.ts";

export interface ProcessWatcher {
  line(stream: "stdout" | "stderr", text: string): void;
  /** Called when the process has exited without being killed by the simulator. */
  ended(code: number | null, signal: NodeJS.Signals | null): void;
}

export interface RunningProcess {
  signal(name: "SIGSTOP" | "SIGCONT" | "SIGTERM"): void;
  /** Unblocks a program that is waiting for a byte on the file descriptor {@link GO_ON}. */
  goOn(): void;
  /** Kills the process group, and resolves when the process has exited. */
  kill(): Promise<void>;
  isRunning(): boolean;
}

/** Starts a program in its own process group. @throws Error if there is no such program */
export async function startProcess(
  { command, args, env }: ProgramStart,
  folder: string,
  reaper: Reaper,
  watcher: ProcessWatcher,
): Promise<RunningProcess> {
  const child = spawn(command, args, {
    cwd: folder,
    env: { ...process.env, ...env },
    stdio: ["ignore", "pipe", "pipe", "pipe"],
    // Use a separate process group, so that terminal signals reach only the simulator, and it can signal the
    // whole group.
    detached: true,
  });
  const id = child.pid as number;
  if (id !== undefined) reaper.started(id);
  await Promise.race([once(child, "spawn"), once(child, "error").then(([error]) => Promise.reject(error))]);
  const signs = child.stdio[GO_ON] as Writable;
  signs.on("error", () => {});
  let isKilled = false;
  const over = once(child, "exit").then(([code, signal]) => {
    // Kill any child processes that the program has left behind.
    killGroup(id);
    reaper.ended(id);
    if (!isKilled) watcher.ended(code as number | null, signal as NodeJS.Signals | null);
  });
  watchOutput(child, watcher);
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null;
  return {
    isRunning,
    signal(name) {
      if (isRunning()) signalGroup(id, name);
    },
    goOn: () => void signs.write("."),
    kill() {
      isKilled = true;
      if (isRunning()) killGroup(id);
      return over;
    },
  };
}

function watchOutput(child: ChildProcess, watcher: ProcessWatcher): void {
  for (const stream of ["stdout", "stderr"] as const) {
    const input = child[stream];
    if (input !== null) createInterface({ input }).on("line", (text) => watcher.line(stream, text));
  }
}

const LOOK_MS = 20;

/**
 * Resolves with true once a port on 127.0.0.1 accepts connections, or with false if `isWanted` turns false
 * first.
 */
export async function untilListening(port: number, isWanted: () => boolean): Promise<boolean> {
  while (isWanted()) {
    if (await isAccepting(port)) return isWanted();
    await sleep(LOOK_MS);
  }
  return false;
}

function isAccepting(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port });
    socket.once("connect", () => {
      socket.destroy();
      resolve(true);
    });
    socket.once("error", () => resolve(false));
  });
}
