/** Records where a simulated program listens and connects, and which unset environment variables it reads. */
import { plainHost } from "../../nodejs/net/addressing.ts";
import type { Program } from "../../nodejs/program/program.ts";
import { runningInstance } from "../../nodejs/program-instance.ts";
import type { Target } from "../addresses.ts";
import type { Kind } from "../draft.ts";
import { kindAt, kindBy } from "../kinds.ts";
import { type Frameworks, watchFrameworks } from "./frameworks.ts";
import { packageIn } from "./library-routes.ts";

export interface Seen {
  starts: number;
  isRunning: () => boolean;
  /** The bind address of each listening port. Null means all addresses. */
  readonly listening: Map<number, string | null>;
  readonly targets: Map<string, Target>;
  /**
   * The variables that were read but had no value. The flag is true if the project's own code read the
   * variable.
   */
  readonly unset: Map<string, boolean>;
  /** The stack frame that last read each unset variable. */
  readonly readAt: Map<string, string>;
  readsHome?: boolean;
  /** Whether a port that clients may need is bound only to localhost. */
  needsExposing?: boolean;
  /**
   * The unset variables read by a product, meaning a ready-made server that the project installs as a
   * package.
   */
  readonly ofProduct: Set<string>;
  /** The shell commands that the program tried to run and that had no stub, oldest first. */
  readonly commands: string[];
  /** Set once the boot has given up on the program, so that restarts do not load its modules again. */
  isGivenUp?: boolean;
  /** The framework observations from the program's most recent start. */
  frameworks?: Frameworks;
}

const FRAMES_MAX = 30;
/**
 * Limits the stack traces captured per variable, because they are slow and some packages read variables on
 * every request.
 */
const READS_MAX = 200;
/** Packages that read environment variables on behalf of the project. */
const CONFIGURATION = /^(?:@nestjs\/config|lodash|envalid|envsafe|env-var|zod|valibot|convict|@t3-oss\/.*)$/;

/** Returns the stack frames, innermost first, starting at the caller of `callee`. */
function framesAbove(callee: (...args: never[]) => unknown): string[] {
  const [holder, limit] = [{} as { stack?: unknown }, Error.stackTraceLimit];
  Error.stackTraceLimit = FRAMES_MAX;
  Error.captureStackTrace(holder, callee);
  Error.stackTraceLimit = limit;
  return String(holder.stack).replaceAll("\\", "/").split("\n").slice(1);
}

/** Infers the protocol from the client library on the stack, since no traffic has been exchanged yet. */
function kindOf(frames: readonly string[], host: string, port: number): Kind | undefined {
  const kind = frames.map((frame) => kindBy("client", packageIn(frame) ?? "")).find(Boolean);
  if (/(?:^|\.)s3[.-].*amazonaws\.com$/.test(host)) return "s3";
  return kind ?? (frames.some((frame) => /undici|node:_?http/.test(frame)) ? "http" : kindAt(port));
}

/**
 * Wraps a program to observe its ports, connections and variables. `isProduct` recognizes third-party server
 * packages.
 */
export function watchProgram(
  program: Program,
  isProduct: (name: string) => boolean,
): { program: Program; seen: Seen } {
  const seen: Seen = {
    starts: 0,
    isRunning: () => true,
    listening: new Map(),
    targets: new Map(),
    unset: new Map(),
    readAt: new Map(),
    ofProduct: new Set(),
    commands: [],
  };
  const readCounts = new Map<string, number>();
  const { addressing } = program;

  function get(env: NodeJS.ProcessEnv, name: string | symbol): unknown {
    const value: unknown = Reflect.get(env, name);
    if (name === "HOME") seen.readsHome = true;
    if (
      !value &&
      typeof name === "string" &&
      /^[A-Z][A-Z\d_]+$/.test(name) &&
      seen.unset.get(name) !== true &&
      (readCounts.get(name) ?? 0) < READS_MAX
    ) {
      readCounts.set(name, (readCounts.get(name) ?? 0) + 1);
      const [frame = ""] = framesAbove(get);
      seen.readAt.set(name, frame);
      const reader = packageIn(frame) ?? "";
      const isOwn = /[( ](?:\w:)?\//.test(frame) && !frame.includes("/dist/bundle/");
      if (isProduct(reader)) seen.ofProduct.add(name);
      seen.unset.set(name, reader === "" ? isOwn : CONFIGURATION.test(reader));
    }
    return value;
  }

  const watched: Program = {
    ...program,
    addressing: {
      connectingToPath: (path) => addressing?.connectingToPath(path),
      connecting: function connecting(to) {
        const forwarded = addressing?.connecting(to);
        const [host, { port }] = [plainHost(to.host), to];
        if (forwarded === undefined && port > 0 && !seen.targets.has(`${host}:${port}`))
          seen.targets.set(`${host}:${port}`, {
            host,
            port,
            kind: kindOf(framesAbove(connecting), host, port),
          });
        return forwarded;
      },
      listening(given, port) {
        const address = addressing?.listening(given, port) ?? given;
        if (port > 0) seen.listening.set(port, address);
        return address;
      },
    },
    commands(line) {
      const output = program.commands?.(line);
      if (output === undefined) seen.commands.push(line);
      return output;
    },
    start(modules) {
      if (seen.isGivenUp === true) {
        runningInstance()?.hold(1);
        return Promise.resolve({});
      }
      const process = modules.builtIn("process") as NodeJS.Process;
      process.env = new Proxy(process.env, { get, set: (env, name, value) => Reflect.set(env, name, value) });
      const instance = runningInstance();
      // The simulator recognizes `process.env` by identity, so it must be given the proxy too.
      Object.assign(instance ?? {}, { env: process.env });
      const { ready, ...frameworks } = watchFrameworks(modules, program.file);
      Object.assign(seen, {
        frameworks,
        starts: seen.starts + 1,
        isRunning: () => instance?.isOver === false,
      });
      return ready?.then(() => program.start(modules)) ?? program.start(modules);
    },
  };
  return { program: watched, seen };
}
