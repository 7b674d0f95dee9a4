/**
 * Ends the processes of a run when the simulator is gone, however it ended. It reads its orders from standard
 * input, one a line: `+PID` for a process that has started, `-PID` for one that has ended, and `folder PATH`
 * for the folder to remove. When the input ends, it kills all that are left, also those that are stopped.
 */
import { rmSync } from "node:fs";
import process from "node:process";
import { createInterface } from "node:readline";
import { killGroup } from "./kill-group.ts";

const processes = new Set<number>();
const folders = new Set<string>();

// Ctrl-C in a terminal reaches all processes of a command. This one has to be the last.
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
