/**
 * `process.dlopen` for a simulated program. Each real addon loads once, and one that does I/O fails at its
 * first call.
 */
import { spawnSync } from "node:child_process";
import { readFileSync, writeSync } from "node:fs";
import { resolve } from "node:path/posix";
import { memoized } from "../../../engine/kernel/collections.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { createBetterSqlite, isBetterSqlite } from "../sqlite/bindings.ts";
import { createSqlite3, isSqlite3 } from "../sqlite/sqlite3.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";
import { copyExports } from "./membrane.ts";
import { callNative } from "./native-call.ts";
import { withHashNote, withMemo } from "./password-hashes.ts";
import { isSharp, useMachineFiles } from "./sharp.ts";
import { noteInput } from "../files/inputs.ts";
import { addonForHost } from "../host/binaries.ts";
import { hostPath } from "../host/paths.ts";

/**
 * A native addon that imports any of these C functions does real I/O, as databases, network clients and file
 * watchers do.
 */
const INPUT_OUTPUT =
  `fsync fdatasync getaddrinfo setsockopt inotify_add_watch FSEventStreamCreate forkpty execvp posix_spawn
  uv_poll_start uv_timer_start uv_tcp_init uv_udp_init uv_spawn`.split(/\s+/);
const RANDOMNESS = ["getrandom", "getentropy", "arc4random_buf", "RAND_bytes", "uv_random", "/dev/urandom"];

/**
 * The first I/O function and the first source of randomness among the C functions that an addon imports, if
 * any.
 */
interface AddonImports {
  readonly inputOutput: string | undefined;
  readonly randomness: string | undefined;
}

interface Addon {
  readonly exports: unknown;
  /** The C functions that the addon imports. Null until the addon is first called. */
  imports: AddonImports | null;
}

const STDERR = 2;
const addons = new Map<string, Addon>();
/** For each addon file, the signal that killed its test load, or undefined if it loaded safely. */
const crashes = new Map<string, string | undefined>();

/**
 * Test-loads an addon in a child process and returns the fatal signal, if any. A crash in this process would
 * end it silently.
 */
function crashOf(file: string): string | undefined {
  const script = `try { process.dlopen({ exports: {} }, process.argv[1]); }
    finally { require("fs").writeSync(1, "survived"); process.exit(); }`;
  const env = { ...process.env, NODE_OPTIONS: "" };
  const { signal, stdout } = spawnSync(process.execPath, ["-e", script, hostPath(file)], {
    env,
    encoding: "utf8",
  });
  return /^SIG(?:SEGV|BUS|ILL|ABRT)$/.test(signal ?? "") && !stdout.includes("survived")
    ? String(signal)
    : undefined;
}

function load(file: string, flags: readonly number[]): Addon {
  const addon: Addon = { exports: {}, imports: null };
  noteInput(file);
  // Programs pass Linux flag values, so drop them on other platforms.
  process.dlopen(addon, hostPath(file), ...(process.platform === "linux" ? flags : []));
  return addon;
}

/**
 * Returns the addon's notable C imports, and prints a warning to the real stderr if it can draw real
 * randomness.
 */
function inspect(file: string, name: string): AddonImports {
  const imports = importsOf(file);
  if (imports.randomness !== undefined && imports.inputOutput === undefined) {
    writeSync(
      STDERR,
      `note: the native addon ${name} can draw real randomness (${imports.randomness}), such as a salt, and then runs do not repeat; ` +
        "pass it bytes from node:crypto, or substitute its package with the option replace\n",
    );
  }
  return imports;
}

export function createDlopen(instance: ProgramInstance) {
  return function dlopen(module: { exports: unknown }, path: string, ...flags: readonly number[]): void {
    const file = addonForHost(resolve(instance.folder, path));
    const name = file.split("/node_modules/").at(-1) as string;
    if (!crashes.has(file)) crashes.set(file, crashOf(file));
    if (crashes.get(file) !== undefined) {
      const hint = `loading it crashes Node.js ${process.versions.node} (${crashes.get(file)}); use the version of Node.js that its package asks for, or rebuild it`;
      instance.refuse(new UnsimulatedError(`the native addon ${name}`, hint));
    }
    const addon = memoized(addons, file, () => load(file, flags));
    if (isBetterSqlite(addon.exports))
      return void (module.exports = createBetterSqlite(instance, addon.exports));
    if (isSqlite3(addon.exports)) return void (module.exports = createSqlite3(instance, file, addon.exports));
    module.exports = copyExports(addon.exports, (member, call, args) => {
      const what = `${member} of the native addon ${name}`;
      const { inputOutput } = (addon.imports ??= inspect(file, name));
      if (inputOutput !== undefined) {
        const hint = `it would reach the real computer (${inputOutput}); substitute its package with the option replace`;
        instance.refuse(new UnsimulatedError(what, hint));
      }
      return callNative(
        instance,
        what,
        withHashNote(name, member, withMemo({ name, file }, member, call)),
        args,
      );
    });
    const own = Object(module.exports) as object;
    if (isSharp(own)) useMachineFiles(instance, own);
  };
}

/**
 * Detects I/O and randomness in an addon from the system functions that it imports. Their names are C strings
 * in both ELF and Mach-O files. This is not a sandbox: it misses raw system calls, and calls made by the
 * addon's own libraries.
 */
function importsOf(file: string): AddonImports {
  const bytes = readFileSync(hostPath(file));
  const has = (name: string): boolean => bytes.includes(`\0${name}\0`) || bytes.includes(`\0_${name}\0`);
  return { inputOutput: INPUT_OUTPUT.find(has), randomness: RANDOMNESS.find(has) };
}
