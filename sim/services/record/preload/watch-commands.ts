/**
 * Records the output of commands run at startup, such as `git rev-parse HEAD`. Later commands do real work
 * that cannot be stubbed.
 */
import childProcess from "node:child_process";
import type { EventLog } from "./event-log.ts";
import type { Hooks } from "./hooks.ts";

const OUTPUT_LENGTH_MAX = 1000;

export function watchCommands(log: EventLog, hooks: Hooks): void {
  function note([command, args]: readonly unknown[], printed: unknown): void {
    const line = [command, ...(Array.isArray(args) ? (args as unknown[]) : [])].join(" ");
    const output = typeof printed === "string" || Buffer.isBuffer(printed) ? String(printed) : "";
    if (!log.hasBegun() && output.length <= OUTPUT_LENGTH_MAX) log.note({ type: "command", line, output });
  }
  hooks.after(childProcess, "execSync", note);
  hooks.after(childProcess, "execFileSync", note);
  hooks.after(childProcess, "spawnSync", (args, result) => {
    const { status, stdout } = result as childProcess.SpawnSyncReturns<unknown>;
    if (status === 0) note(args, stdout);
  });
  // This also covers `exec`, which calls `execFile`.
  hooks.before(childProcess, "execFile", (args) => {
    const callback = args.at(-1);
    if (typeof callback !== "function") return;
    args[args.length - 1] = (...results: unknown[]): unknown => {
      if (results[0] === null) hooks.safely(() => note(args, results[1]));
      return Reflect.apply(callback, undefined, results) as unknown;
    };
  });
}
