/** Collects the events of a recorded command into a summary of what each process has done. */
import { closeSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import { memoized } from "../../engine/kernel/collections.ts";
import { noteOf } from "../workloads/generated-workload.ts";
import type { RecordedRequest } from "../workloads/recorded/formats/recorded-request.ts";
import { type Event, type FileUse, isAlive, type Launch, type TestEvent } from "./events.ts";
import { createCallLimit } from "./providers/call-limit.ts";
import type { RecordedCall } from "./providers/watch-calls.ts";
import { kindOf, requestOf } from "./served.ts";
import type { Peer } from "../databases/live/peer.ts";
import { isPolling, type OnPort, SocketRequests } from "./socket-requests.ts";

export interface Served {
  readonly port: number;
  readonly atMs: number;
  /** The request's route, such as `PUT /notes/{id}`. */
  readonly label: string;
  /** Whether the request was a write that the service accepted. */
  readonly isWrite: boolean;
  readonly request: RecordedRequest;
}

export interface SeenProcess {
  readonly pid: number;
  readonly parent: SeenProcess | undefined;
  /** Undefined unless the process has listened on a port or connected to a database. */
  launch?: Launch;
  readonly startMs: number;
  endMs?: number;
  /** The process's environment. Undefined means the same value as in the user's shell. */
  readonly variables: Map<string, string | undefined>;
  readonly ports: Set<number>;
  readonly peers: Peer[];
  readonly served: Served[];
  readonly calls: RecordedCall[];
  readonly code: Set<string>;
  readonly files: { readonly path: string; readonly use: FileUse; readonly isLate: boolean }[];
  readonly commands: Map<string, string>;
}

/** At most this many requests are kept per route, so that a page that polls does not fill the memory. */
const REPEATS_MAX = 50;
const CHUNK_BYTES = 1_048_576;
const NEWLINE = 10;

export class Processes {
  readonly all: SeenProcess[] = [];
  readonly problems = new Set<string>();
  /** The names of the files to create in order to unblock waiting threads. */
  readonly waits: string[] = [];
  readonly ofTests: (readonly [SeenProcess, TestEvent])[] = [];
  private readonly sockets = new SocketRequests();
  private readonly keepsCall = createCallLimit();
  /**
   * Requests that got a response before their body had fully arrived, by id. Each is removed once its body is
   * complete.
   */
  private readonly incomplete = new Map<string, Served>();
  private readonly counts = new Map<string, number>();
  private readonly logs = new Map<string, { offset: number; rest: Buffer[] }>();

  get notes(): string[] {
    const labels = [...this.incomplete.values()].flatMap(({ label, isWrite }) => (isWrite ? label : []));
    return [
      ...noteOf("the recorder has missed something", [...this.problems]),
      ...noteOf(
        "recorded without the whole request body, since the service responded first and never read the rest",
        [...new Set(labels)],
      ),
    ];
  }

  read(folder: string, nowMs: number): void {
    // Check for exited processes before reading, so that we are sure to read all of their events.
    const ended = this.all.filter(({ pid, endMs }) => endMs === undefined && !isAlive(pid));
    // Read the oldest files first, so that a parent process is known before its children.
    const names = readdirSync(folder).map((name) => ({ name, stats: statSync(join(folder, name)) }));
    for (const { name, stats } of names.sort((a, b) => a.stats.birthtimeMs - b.stats.birthtimeMs))
      for (const line of this.linesOf(join(folder, name), stats.size))
        this.add(Number.parseInt(name, 10), JSON.parse(line) as Event);
    for (const each of ended) each.endMs ??= nowMs;
  }

  private *linesOf(path: string, size: number): Generator<string> {
    const log = memoized(this.logs, path, () => ({ offset: 0, rest: [] }));
    if (log.offset === size) return;
    const file = openSync(path, "r");
    try {
      while (log.offset < size) {
        let chunk = Buffer.alloc(Math.min(CHUNK_BYTES, size - log.offset));
        chunk = chunk.subarray(0, readSync(file, chunk, 0, chunk.length, log.offset));
        log.offset += chunk.length;
        for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE)) {
          yield Buffer.concat([...log.rest.splice(0), chunk.subarray(0, end)]).toString();
          chunk = chunk.subarray(end + 1);
        }
        log.rest.push(chunk);
      }
    } finally {
      closeSync(file);
    }
  }

  private count(kind: string, change: number): number {
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + change);
    return this.counts.get(kind) as number;
  }

  add(pid: number, event: Event): void {
    const withPid = (wanted: number): SeenProcess | undefined =>
      this.all.findLast((each) => each.pid === wanted);
    if (event.type === "start") return void this.all.push(newProcess(pid, withPid(event.ppid), event.atMs));
    if (event.type === "wait") return void this.waits.push(event.name);
    if (event.type === "problem") return void this.problems.add(event.text);
    const seen = withPid(pid);
    if (seen === undefined) return;
    if (event.type === "launch") seen.launch = event.launch;
    else if (event.type === "test") this.ofTests.push([seen, event]);
    else if (event.type === "exit") seen.endMs = event.atMs;
    else if (event.type === "listen") seen.ports.add(event.port);
    else if (event.type === "peer") seen.peers.push(event.peer);
    else if (event.type === "code") seen.code.add(event.path);
    else if (event.type === "file") seen.files.push(event);
    else if (event.type === "command") seen.commands.set(event.line, event.output);
    else if (event.type === "variable") seen.variables.set(event.name, event.value);
    else if (event.type === "call") {
      if (this.keepsCall(event.call)) seen.calls.push(event.call);
    } else if (event.type === "socket") this.serve(seen, this.sockets.ofEvent(event));
    else this.addExchange(seen, event);
  }

  private addExchange(
    seen: SeenProcess,
    { port, exchange, early }: Extract<Event, { type: "served" }>,
  ): void {
    if (isPolling(exchange))
      return early?.isComplete === false
        ? undefined
        : this.serve(seen, this.sockets.ofPolling(port, exchange));
    const { served } = seen;
    const outdated = early && this.incomplete.get(early.id);
    // Replace the incomplete request with the complete one. Its label may differ, since GraphQL labels depend
    // on the body.
    const later = outdated === undefined ? [] : served.splice(served.indexOf(outdated)).slice(1);
    if (outdated !== undefined) this.count(`${port} ${outdated.label}`, -1);
    const index = served.length;
    this.serve(seen, [{ port, request: requestOf(exchange) }]);
    const added = served[index];
    if (early?.isComplete === false && added !== undefined) this.incomplete.set(early.id, added);
    else if (early !== undefined) this.incomplete.delete(early.id);
    served.push(...later);
  }

  private serve(seen: SeenProcess, requests: readonly OnPort[]): void {
    for (const { port, request } of requests) {
      const kind = kindOf(request);
      if (kind !== undefined && this.count(`${port} ${kind.label}`, 1) <= REPEATS_MAX)
        seen.served.push({ port, atMs: request.atMs as number, ...kind, request });
    }
  }
}

const newProcess = (pid: number, parent: SeenProcess | undefined, startMs: number): SeenProcess => ({
  pid,
  parent,
  startMs,
  variables: new Map(),
  ports: new Set(),
  peers: [],
  served: [],
  calls: [],
  code: new Set(),
  files: [],
  commands: new Map(),
});
