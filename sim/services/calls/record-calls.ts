/** Records the calls of one run of programs. Only a run that asks for calls loads this folder. */
import { ClientRequest } from "node:http";
import type { Http2Stream } from "node:http2";
import type { CallMessage, CallSink, UncaughtError } from "../../engine/contract/call.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import type { Kernel } from "../../engine/kernel/kernel.ts";
import { hiddenOf } from "../nodejs/internals.ts";
import { type DiskWrite, setWiretap, type WaitKind } from "../nodejs/net/wiretap.ts";
import type { ProgramInstance } from "../nodejs/program-instance.ts";
import { replaceProperty } from "../nodejs/replacement.ts";
import type { Secrets } from "../../engine/text/secrets.ts";
import type { StepListener } from "../../engine/world/moments.ts";
import { tellOfDiskCall } from "./disk-call.ts";
import { finishCalls, type LiveCall } from "./live-call.ts";
import { LostWrites } from "./lost-writes.ts";
import { Origins } from "./origins.ts";
import { linesWithoutSecrets } from "./source-secrets.ts";
import { StepNames } from "./steps.ts";
import { type Recording, TappedSocket } from "./tapped-socket.ts";
import { thrownAt } from "./user-stack.ts";
import type { CallListener, CallLog, WriteListener } from "./connection.ts";

/** The calls of a run, and its connections by their numbers, as they were when it ended. */
export interface Traffic {
  readonly calls: readonly LiveCall[];
  readonly waiting: readonly LiveCall[];
  /** When each connection that its client still holds was opened. */
  readonly open: ReadonlyMap<number, number>;
  /** When each one broke, or was ended by its server. */
  readonly lost: ReadonlyMap<number, number>;
}

/** @returns how many milliseconds longer the wait takes */
export type WaitListener = (machine: string, activity: string, kind: WaitKind) => number;

/** A recording that is under way. */
export interface CallTap {
  readonly all: readonly LiveCall[];
  /** Only in a run with trials. @returns ends it */
  listen(listener: CallListener): () => void;
  /** Sets the only listener for writes to connections. */
  listenToWrites(listener: WriteListener): void;
  /** Hears of what programs wait for without a connection. @returns ends it */
  listenToWaits(listener: WaitListener): () => void;
  /** Hears of each write to a file or to SQLite before it is done, as a call that `all` lacks. @returns ends it */
  listenToDisks(listener: CallListener): () => void;
  /** Finds source lines for a while, in a recording without a sink. */
  readonly traceSources: (isOn: boolean) => void;
  /** The last event has reported that a program died of this error. */
  died(error: unknown, text: string): void;
  /** Call it before the programs are ended. */
  stop(): Traffic;
}

function trafficOf({ calls, connections }: Recording): Traffic {
  const all = [...connections.values()];
  return {
    calls,
    waiting: all.flatMap(({ waiting, closed }) => (closed === null ? [...waiting] : [])),
    open: new Map(
      all.flatMap(({ number, openedUs, closed }) => (closed === null ? [[number, openedUs]] : [])),
    ),
    lost: new Map(
      all.flatMap(({ number, closed }) => (closed?.isLost === true ? [[number, closed.atUs]] : [])),
    ),
  };
}

/** Most messages of a run repeat an earlier one, and a text shows the same secrets each time. */
function noteSecrets(calls: readonly LiveCall[], secrets: Secrets): void {
  /** By the name of their header. */
  const seen = new Map<string | null, Set<string>>();
  function isNew(text: string, header: string | null = null): boolean {
    const texts = memoized(seen, header, () => new Set());
    return texts.size < texts.add(text).size;
  }
  function note({ summary, headers = {}, body }: CallMessage): void {
    if (isNew(summary)) secrets.note(summary);
    for (const [name, value] of Object.entries(headers))
      if (isNew(value, name)) secrets.note({ [name]: value });
    if (body !== undefined && isNew(body)) secrets.note(body);
  }
  for (const { request, answer } of calls) {
    note(request);
    if (answer !== null) note(answer);
  }
}

/**
 * @param sink without it, calls are only decoded: finding their source lines costs most of the time
 * @param step hears of each message as it is written and read
 * @param withoutUserCode machines whose stacks need not be read
 * @param needsContent see `Conversation`; without it, calls have no origins either
 */
export function recordCalls(
  withoutUserCode: ReadonlySet<string>,
  kernel: Kernel,
  plan: Plan,
  secrets: Secrets,
  sink: CallSink | undefined,
  step: StepListener | undefined,
  refusalBy: CallLog["refusalBy"],
  needsContent: boolean,
): CallTap {
  const operations = new Set(plan.operations.map(({ id }) => id));
  const clients = new Set(plan.trials === undefined ? [] : plan.clients.map(({ id }) => id));
  let order = 0;
  const origins = new Origins({
    kernel,
    // Trials name their operations as they go, after the client.
    isOperation: (label) =>
      operations.has(label) || (clients.size > 0 && clients.has(label.split("#", 1)[0] as string)),
    hasUserCode: (machine) => !withoutUserCode.has(machine),
    nextOrder: () => ++order,
    catchUp: () => recording.decrypting?.catchUp(),
  });
  const recording: Recording = {
    calls: [],
    secrets,
    needsContent,
    stepNames: new StepNames(secrets),
    origins,
    step,
    hasSenders: step !== undefined || plan.trials !== undefined,
    listeners: new Set(),
    refusalBy,
    connections: new Map(),
    requests: new WeakMap(),
    streams: new WeakMap(),
    decrypting: null,
    lastRead: null,
    now: () => ({ timeUs: kernel.nowUs, event: (sink?.eventCount() ?? 0) - 1, order: ++order }),
  };

  // Node's constructor sets this property. A setter sees that, and is in no stack trace as a wrapper would be.
  const onRequest = replaceProperty(ClientRequest.prototype, "reusedSocket", {
    set(this: object, value: unknown) {
      Object.defineProperty(this, "reusedSocket", {
        value,
        writable: true,
        enumerable: true,
        configurable: true,
      });
      const found = origins.here();
      recording.requests.set(this, found.origin.stack.length > 0 ? { ...found, evidence: "certain" } : found);
    },
  });

  function stream(opened: Http2Stream): void {
    if ("respond" in opened) {
      const call = recording.lastRead?.streams.get(opened.id ?? 0);
      if (call !== undefined) origins.serve(call);
    } else if (opened.session !== undefined) {
      const socket = hiddenOf<object>(opened.session, "socket");
      const others = (recording.streams.get(socket) ?? []).filter(({ destroyed }) => !destroyed);
      recording.streams.set(socket, [...others, opened]);
      // A library may open the streams of all who have waited for its session.
      const found = origins.here();
      recording.requests.set(opened, found.evidence === "stack" ? { ...found, evidence: "certain" } : found);
    }
  }

  const lostWrites = new LostWrites(() => ({ origin: origins.here().origin, at: recording.now() }));
  const uncaught: UncaughtError[] = [];
  const traceSources = (isOn: boolean): void =>
    isOn || sink !== undefined ? origins.start() : origins.stop();
  traceSources(false);
  if (needsContent) onRequest.install();
  const waitListeners = new Set<WaitListener>();
  const diskListeners = new Set<CallListener>();
  const tellOfWrite = (instance: ProgramInstance, write: DiskWrite): boolean =>
    tellOfDiskCall(diskListeners, instance, write, recording);
  setWiretap({
    get writes() {
      return diskListeners.size === 0 ? null : tellOfWrite;
    },
    waits(instance, kind) {
      let holdMs = 0;
      for (const listener of waitListeners) holdMs += listener(instance.machine.id, kernel.cause.label, kind);
      return holdMs;
    },
    socket: (instance, handle) => new TappedSocket(recording, instance, handle),
    stream,
    files: (machine, tree) => sink && lostWrites.watch(machine, tree),
  });
  function stop(): Traffic {
    setWiretap(null);
    onRequest.remove();
    origins.stop();
    if (needsContent) noteSecrets(recording.calls, secrets);
    if (sink === undefined) return trafficOf(recording);
    const hideSecrets = <T>(data: T): T => secrets.hideIn(data);
    // A secret that is written in the source may also be in a log.
    const files = new Set(recording.calls.flatMap(({ origin }) => origin.stack.map(({ file }) => file)));
    for (const file of files) linesWithoutSecrets(file, hideSecrets);
    sink.recorded({
      calls: finishCalls(recording.calls, secrets),
      lostWrites: lostWrites.all(),
      uncaught,
      hideSecrets,
    });
    return trafficOf(recording);
  }
  return {
    all: recording.calls,
    listen(listener) {
      recording.listeners.add(listener);
      return () => void recording.listeners.delete(listener);
    },
    listenToWrites: (listener) => void (recording.onWrite = listener),
    listenToWaits(listener) {
      waitListeners.add(listener);
      return () => void waitListeners.delete(listener);
    },
    listenToDisks(listener) {
      diskListeners.add(listener);
      return () => void diskListeners.delete(listener);
    },
    traceSources,
    died(error, text) {
      if (sink !== undefined) uncaught.push({ event: sink.eventCount() - 1, text, source: thrownAt(error) });
    },
    stop,
  };
}
