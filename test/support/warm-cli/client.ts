/**
 * Runs one command after the other in a process that stays. A new process and its worker threads need two seconds of CPU
 * time to load and compile the bundle, and most commands of the tests then need a tenth of that.
 */
import { fork } from "node:child_process";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Ended } from "../cli.ts";

export interface Command {
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

/** The variables that may differ between the commands of a process. Its threads keep the environment of their start. */
export const DISPLAY_VARIABLES = ["COLUMNS", "FORCE_COLOR", "NO_COLOR"];

/** What `process.js` writes to both streams after a command, with its exit code. */
const END = /\0end (\d+)\n$/;

/** A command that hangs must not hold up those of later tests for ever. */
const LIMIT_MS = 600_000;

const ROOT = fileURLToPath(new URL("../../..", import.meta.url)).replace(/\/$/, "");

interface WarmProcess {
  /** Whether the command gets what a new process would give it. */
  suits(command: Command): boolean;
  run(command: Command): Promise<Ended>;
  end(): void;
}

let current: WarmProcess | undefined;
let last: Promise<unknown> = Promise.resolve();

/** @param hasRemarks whether the command printed something that a process prints only once */
export function runWarm(command: Command, hasRemarks: (ended: Ended) => boolean): Promise<Ended> {
  const next = last.then(async () => {
    if (current?.suits(command) !== true) {
      current?.end();
      current = startProcess(command.env);
    }
    const ended = await current.run(command);
    if (hasRemarks(ended)) current.end();
    return ended;
  });
  last = next.catch(() => undefined);
  return next;
}

function startProcess(env: NodeJS.ProcessEnv): WarmProcess {
  const child = fork(new URL("process.js", import.meta.url), {
    env,
    execArgv: [],
    stdio: ["ignore", "pipe", "pipe", "ipc"],
  });
  const printed = { stdout: "", stderr: "" };
  /** When each file that it may have loaded was last changed. */
  const loaded = new Map<string, number>();
  let finish: ((code: number | null) => void) | undefined;

  for (const name of ["stdout", "stderr"] as const) {
    child[name]?.setEncoding("utf8").on("data", (text: string) => {
      printed[name] += text;
      const [code, other] = [printed.stdout, printed.stderr].map((all) => END.exec(all.slice(-20))?.[1]);
      if (code !== undefined && other !== undefined && child.connected) finish?.(Number(code));
    });
  }
  child.on("close", (code) => finish?.(code));

  const remember = (folder: string): void => {
    for (const [file, changedMs] of sourcesIn(folder)) if (!loaded.has(file)) loaded.set(file, changedMs);
  };

  return {
    suits: (command) =>
      child.connected &&
      !child.killed &&
      fixedPartOf(command.env) === fixedPartOf(env) &&
      [...loaded].every(
        ([file, changedMs]) => !file.startsWith(`${command.cwd}/`) || changedMs === changedAt(file),
      ),
    async run(command) {
      remember(command.cwd);
      Object.assign(printed, { stdout: "", stderr: "" });
      const limit = setTimeout(() => child.kill("SIGKILL"), LIMIT_MS);
      const code = await new Promise<number | null>((resolve) => {
        finish = resolve;
        child.send(command);
      });
      clearTimeout(limit);
      remember(command.cwd);
      return { code, stdout: printed.stdout.replace(END, ""), stderr: printed.stderr.replace(END, "") };
    },
    end() {
      if (child.connected) child.disconnect();
    },
  };
}

function fixedPartOf(env: NodeJS.ProcessEnv): string {
  return JSON.stringify(Object.entries(env).filter(([name]) => !DISPLAY_VARIABLES.includes(name)));
}

/** Files of a user's project that a process reads only once. */
const SOURCE = /(?:\.[cm]?[jt]sx?|\.sql|\.env|\.ya?ml|package\.json|tsconfig.*\.json)$/;

function sourcesIn(folder: string): (readonly [file: string, changedMs: number])[] {
  if (folder === ROOT || changedAt(folder) < 0) return [];
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === "node_modules" ? [] : sourcesIn(path);
    return SOURCE.test(entry.name) ? [[path, changedAt(path)] as const] : [];
  });
}

function changedAt(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? -1;
}
