import { spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { builtModule } from "../../engine/files/package-files.ts";

/** Ensures that no process or folder of a run outlives the simulator, even if the simulator is killed. */
export interface Reaper {
  keep(folder: string): void;
  started(id: number): void;
  ended(id: number): void;
  /** Resolves when everything that was left has been killed and removed. */
  close(): Promise<void>;
}

export function startReaper(): Reaper {
  const child = spawn(process.execPath, [fileURLToPath(builtModule("reaper"))], {
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
  });
  const ended = once(child, "exit");
  const send = (line: string): void => void child.stdin.write(`${line}\n`);
  return {
    keep: (folder) => send(`folder ${folder}`),
    started: (id) => send(`+${id}`),
    ended: (id) => send(`-${id}`),
    async close() {
      child.stdin.end();
      await ended;
    },
  };
}
