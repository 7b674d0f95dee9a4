/**
 * Writes one thread's events to a file. Most processes are package managers, watchers or compilers, and write
 * almost none.
 */
import cluster from "node:cluster";
// oxlint-disable-next-line no-restricted-imports -- Events must keep their secrets, and are no output.
import fs from "node:fs";
import { join } from "node:path";
import { isMainThread, threadId } from "node:worker_threads";
import { ignoringErrors } from "../../../engine/kernel/try-or.ts";
import { type Event, isAlive, type Launch, type Runtime, SESSION, type SessionSettings } from "../events.ts";

/** Captured before the recorder wraps them or the program replaces them. */
const { existsSync, mkdirSync, openSync, utimesSync, writeFileSync } = fs;
const { stringify } = JSON;
const { DateTimeFormat } = Intl;
const RealDate = Date;

const POLL_MS = { first: 0.2, max: 5 };

export interface EventLog {
  /** Logs an event. Events are buffered in memory until `open` is called. */
  readonly note: (event: Event) => void;
  /**
   * Starts writing events. Called once the process listens or connects to a server, since it may then be part
   * of the service.
   */
  readonly open: () => void;
  readonly isOpen: () => boolean;
  /** Whether any recorded process has received a request. */
  readonly hasBegun: () => boolean;
  /**
   * Blocks until `record` has copied the databases and files known so far. Returns false if `record` has
   * stopped.
   */
  readonly waitForCopies: () => boolean;
}

function runtime(): Runtime {
  const { locale, timeZone } = new DateTimeFormat().resolvedOptions();
  const now = new RealDate();
  return {
    version: process.versions.node,
    locale,
    timeZone,
    offsetMinutes: -now.getTimezoneOffset(),
    atMs: now.getTime(),
  };
}

export function createEventLog({ folder, pid }: SessionSettings): EventLog {
  const [waits, name] = [join(folder, SESSION.waits), `${process.pid}-${threadId}`];
  const first = { entry: process.argv[1], cwd: process.cwd(), execArgv: [...process.execArgv] };
  const nodeOptions = process.env["NODE_OPTIONS"] ?? "";
  let file: number | undefined = openSync(join(folder, SESSION.events, name), "a", 0o600);
  let held: Event[] | undefined = [];
  let [hasBegun, waitCount] = [false, 0];

  function write(event: Event): void {
    try {
      if (file !== undefined) writeFileSync(file, `${stringify(event)}\n`);
    } catch {
      // The disk is full. Mark the recording as damaged with a folder, which needs no space for data.
      file = undefined;
      ignoringErrors(() => mkdirSync(join(folder, SESSION.damaged)));
    }
  }

  function launch(): Launch {
    const cwd = process.argv[1] === first.entry ? first.cwd : process.cwd();
    const { execArgv } = first;
    return {
      argv: process.argv.slice(1),
      execArgv,
      nodeOptions,
      cwd,
      isClusterWorker: cluster.isWorker,
      runtime: runtime(),
    };
  }

  function open(): void {
    if (held === undefined) return;
    if (isMainThread) write({ type: "launch", launch: launch() });
    held.forEach(write);
    held = undefined;
  }

  if (isMainThread) {
    const now = Date.now;
    write({ type: "start", ppid: process.ppid, atMs: now() });
    process.on("exit", () => write({ type: "exit", atMs: now() }));
  }
  return {
    note: (event) => (held === undefined ? write(event) : void held.push(event)),
    open,
    isOpen: () => held === undefined,
    hasBegun: () => (hasBegun ||= existsSync(join(folder, SESSION.begun))),
    waitForCopies() {
      const answer = `${name}-${++waitCount}`;
      const cell = new Int32Array(new SharedArrayBuffer(4));
      const isAwaited = (): boolean => file !== undefined && isAlive(pid) && existsSync(waits);
      open();
      write({ type: "wait", name: answer });
      // Failing to wake the recorder is harmless, since it also polls.
      ignoringErrors(() => utimesSync(join(folder, SESSION.wake), waitCount, waitCount));
      for (let ms = POLL_MS.first; !existsSync(join(waits, answer)); ms = Math.min(POLL_MS.max, 1.1 * ms)) {
        if (!isAwaited()) return false;
        Atomics.wait(cell, 0, 0, ms);
      }
      return true;
    },
  };
}
