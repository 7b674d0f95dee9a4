/**
 * Programs ask commands for small things, as `npm -v` or `git rev-parse HEAD`, and do without them in a minimal container. A
 * simulated machine is such a container: no command is found, and a warning in the trace says so.
 */
import { EventEmitter } from "node:events";
import { constants } from "node:os";
import { PassThrough } from "node:stream";
import { promisify } from "node:util";
import { changedModule } from "../changed-module.ts";
import { type ProgramInstance, emitClosed } from "../program-instance.ts";

type Callback = (error: Error, stdout: string, stderr: string) => void;

const ERRNO = -constants.errno.ENOENT;
const NO_RESULT = { status: null, signal: null, output: null, pid: 0, stdout: null, stderr: null };

/** @param refused `node:child_process`, in which `spawn` and `fork` stay refused: they start parts of the service itself */
export function createCommands(instance: ProgramInstance, refused: object): object {
  function notFound(call: string, path: string): Error {
    instance.warn(
      `child_process cannot run "${path}": a simulated machine has no commands`,
      "SimulationWarning",
    );
    return Object.assign(new Error(`${call} ${path} ENOENT`), {
      errno: ERRNO,
      code: "ENOENT",
      syscall: `${call} ${path}`,
      path,
    });
  }

  function exec(command: string, ...rest: readonly unknown[]): object {
    const error = notFound("spawn", command);
    const pipes = {
      stdin: new PassThrough().resume(),
      stdout: new PassThrough().end(),
      stderr: new PassThrough().end(),
    };
    const child = Object.assign(new EventEmitter(), pipes, { kill: () => false, ref() {}, unref() {} });
    child.on("error", () =>
      rest.find((each): each is Callback => typeof each === "function")?.(error, "", ""),
    );
    emitClosed(instance, () => {
      child.emit("error", error);
      child.emit("close", ERRNO, null);
    });
    return child;
  }
  Object.defineProperty(exec, promisify.custom, {
    value: (command: string) =>
      new Promise((_, reject) =>
        exec(command, (error: Error) => reject(Object.assign(error, { stdout: "", stderr: "" }))),
      ),
  });

  function execSync(command: string): never {
    throw Object.assign(notFound("spawnSync", command), NO_RESULT);
  }

  const spawnSync = (command: string): object => ({ error: notFound("spawnSync", command), ...NO_RESULT });
  return changedModule(refused, { exec, execFile: exec, execSync, execFileSync: execSync, spawnSync });
}
