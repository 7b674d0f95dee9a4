/**
 * Kills the processes of a run when the simulator exits, however that happens. It reads one command per line
 * from standard input: `+PID` for a process that has started, `-PID` for one that has ended, and
 * `folder PATH` for a folder to remove. When the input ends, it kills all remaining processes, including
 * stopped ones.
 */
import { rmSync } from "node:fs";
import process from "node:process";
import { createInterface } from "node:readline";
import { killGroup } from "./kill-group.ts";

const processes = new Set<number>();
const folders = new Set<string>();

// Ignore these signals: Ctrl-C in a terminal reaches all processes of a command, and this one must exit last.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => {});

createInterface({ input: process.stdin })
  .on("line", (line) => {
    const number = Number(line.slice(1));
    if (line.startsWith("+")) processes.add(number);
    else if (line.startsWith("-")) processes.delete(number);
    else folders.add(line.slice("folder ".length));
  })
  .on("close", () => {
    for (const id of processes) killGroup(id);
    for (const folder of folders) rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  });
