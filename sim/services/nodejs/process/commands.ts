/**
 * Simulates `node:child_process`. Programs run commands such as `npm -v` or `git rev-parse HEAD`, and cope
 * without them in a minimal container. A simulated machine likewise has only the commands whose output is
 * configured in its machine file. Any other command fails with ENOENT and logs a warning in the trace.
 */
import { EventEmitter } from "node:events";
import { PassThrough } from "node:stream";
import { promisify } from "node:util";
import { changedModule } from "../changed-module.ts";
import { type ProgramInstance, emitClosed } from "../program-instance.ts";
import { osConstants } from "../host/constants.ts";

type Callback = (error: Error | null, stdout: string | Buffer, stderr: string | Buffer) => void;

/** Returns the output of a command line, or undefined if the machine has no such command. */
export type Commands = (line: string) => string | undefined;

/** @param outputs maps the first words of a command line to its output. The longest match wins. */
export function commandsOf(outputs: Readonly<Record<string, string>>): Commands {
  const entries = Object.entries(outputs).toSorted(([a], [b]) => b.length - a.length);
  return (line) => entries.find(([start]) => `${line} `.startsWith(`${start} `))?.[1];
}

const ERRNO = -osConstants.errno.ENOENT;
const NO_RESULT = { status: null, signal: null, output: null, pid: 0, stdout: null, stderr: null };
const PID = 1000;
const NODE = /(?:^|[\\/])node(?:js|\.exe)?(?: |$)/;

/** Encodes the output according to the `encoding` option among the call's arguments. */
function encoded(text: string, rest: readonly unknown[], usual: string): string | Buffer {
  const options = rest.find((each) => typeof each === "object" && each !== null && !Array.isArray(each));
  const { encoding = usual } = (options ?? {}) as { readonly encoding?: string | null };
  const bytes = Buffer.from(text);
  return encoding !== null && Buffer.isEncoding(encoding) ? bytes.toString(encoding) : bytes;
}

/**
 * Builds a `child_process` module that stubs commands. @param refused a module that throws, used for `fork`
 * and spawning Node.js
 */
export function createCommands(instance: ProgramInstance, refused: object): object {
  const outputOf = (command: string, [args]: readonly unknown[]): string | undefined =>
    instance.commands?.([command, ...(Array.isArray(args) ? (args as unknown[]) : [])].join(" "));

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

  function childOf(result: string | Error): EventEmitter {
    const pipes = {
      stdin: new PassThrough().resume(),
      stdout: new PassThrough().end(typeof result === "string" ? result : undefined),
      stderr: new PassThrough().end(),
    };
    const child = Object.assign(new EventEmitter(), pipes, { kill: () => false, ref() {}, unref() {} });
    Object.assign(child, { stdio: Object.values(pipes) }, typeof result === "string" && { pid: PID });
    emitClosed(instance, () => {
      if (typeof result !== "string") child.emit("error", result);
      else Object.assign(child, { exitCode: 0 }).emit("exit", 0, null);
      child.emit("close", typeof result === "string" ? 0 : ERRNO, null);
    });
    return child;
  }

  function exec(command: string, ...rest: readonly unknown[]): object {
    const output = outputOf(command, rest);
    const callback = rest.find((each): each is Callback => typeof each === "function");
    if (output === undefined)
      return childOf(notFound("spawn", command)).on("error", (error: Error) => callback?.(error, "", ""));
    return childOf(output).on("close", () =>
      callback?.(null, encoded(output, rest, "utf8"), encoded("", rest, "utf8")),
    );
  }
  Object.defineProperty(exec, promisify.custom, {
    value: (command: string, ...rest: readonly unknown[]) =>
      new Promise((resolve, reject) =>
        exec(command, ...rest, ((error, stdout, stderr) =>
          error === null
            ? resolve({ stdout, stderr })
            : reject(Object.assign(error, { stdout, stderr }))) satisfies Callback),
      ),
  });

  function execSync(command: string, ...rest: readonly unknown[]): string | Buffer {
    const output = outputOf(command, rest);
    if (output === undefined) throw Object.assign(notFound("spawnSync", command), NO_RESULT);
    return encoded(output, rest, "buffer");
  }

  function spawnSync(command: string, ...rest: readonly unknown[]): object {
    const output = outputOf(command, rest);
    if (output === undefined) return { error: notFound("spawnSync", command), ...NO_RESULT };
    const [stdout, stderr] = [output, ""].map((text) => encoded(text, rest, "buffer"));
    return { status: 0, signal: null, output: [null, stdout, stderr], pid: PID, stdout, stderr };
  }

  function spawn(command: string, ...rest: readonly unknown[]): unknown {
    const output = outputOf(command, rest);
    if (output === undefined && NODE.test(command)) return (refused as { spawn: () => never }).spawn();
    return childOf(output ?? notFound("spawn", command));
  }

  function fork(file: unknown, ...[args]: readonly unknown[]): never {
    // Look up the command before failing, so that an observer of `instance.commands` sees which script was
    // forked.
    outputOf("node", [[String(file), ...(Array.isArray(args) ? (args as unknown[]) : [])]]);
    return (refused as { fork: () => never }).fork();
  }

  return changedModule(refused, {
    exec,
    execFile: exec,
    execSync,
    execFileSync: execSync,
    spawn,
    spawnSync,
    fork,
  });
}
