/** Puts an HTTP/2 session on the simulated clock, and frees its native memory when the program ends. */
import type { Http2Session, Http2Stream } from "node:http2";
import type { Socket } from "node:net";
import { hiddenOf, ownerOf, setOwner, type StreamHandle } from "../internals.ts";
import { withMachineTimer } from "../net/idle-timer.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { wrapMethod } from "../replacement.ts";
import { guarded } from "./native-calls.ts";
import { adoptStream } from "./stream.ts";
import { Transport } from "./transport.ts";

type Acknowledged = (isAcknowledged: boolean, durationMs: number, payload?: Buffer) => void;

/** The C++ object behind an `Http2Session`. */
export interface NativeSession {
  consume(stream: StreamHandle): void;
  receive(bytes: Uint8Array): void;
  ping(payload: Uint8Array | undefined, callback: Acknowledged): boolean;
  settings(callback: Acknowledged): boolean;
  destroy(code: number, isSocketClosed: boolean): void;
  ondone: (() => void) | null;
  ongracefulclosecomplete: () => void;
}

/**
 * Holds a callback that native code retains until the peer responds. Clearing it lets an ended program be
 * garbage-collected.
 */
interface Box {
  callback: Acknowledged | null;
}

const SERVER = 0;
const PING_BYTES = 8;
const setImmediateNow = setImmediate;
const nothing = (): void => {};
/** A stub session that looks destroyed, so that Node's internal callbacks do nothing. */
const DESTROYED = { destroyed: true, destroy: nothing };

const callbackOf =
  (box: Box): Acknowledged =>
  (...results) =>
    box.callback?.(...results);

/** Patches a session to use simulated timers and streams. A client session is patched before it connects. */
export function adoptSession(instance: ProgramInstance, session: Http2Session): void {
  wrapMethod(session, "setTimeout", withMachineTimer);
  wrapMethod(session, "emit", guarded);
  session.prependListener("stream", (stream: Http2Stream) => adoptStream(instance, stream));
  if (session.type === SERVER) return;
  wrapMethod(session, "request", (request: (...args: unknown[]) => Http2Stream) => {
    return (...args) => adoptStream(instance, request.apply(session, args));
  });
}

/** @returns the stream that the native session should use instead of the socket */
export function connectSession(instance: ProgramInstance, native: NativeSession, socket: Socket): Transport {
  const session = ownerOf<Http2Session>(native);
  const isServer = session.type === SERVER;
  if (isServer) adoptSession(instance, session);
  const transport = new Transport(instance, socket, isServer);
  // Disable `receive`, because the transport already delivers the data that the socket had buffered.
  native.receive = nothing;

  const boxes = new Set<Box>();
  const nowMs = (): number => instance.watch.now().monoMs;
  function timed(callback: Acknowledged): Acknowledged {
    const sentMs = nowMs();
    const box: Box = {
      callback(isAcknowledged, _realMs, payload) {
        boxes.delete(box);
        callback(isAcknowledged, nowMs() - sentMs, payload);
      },
    };
    boxes.add(box);
    return guarded(callbackOf(box));
  }
  wrapMethod(
    native,
    "settings",
    (settings: NativeSession["settings"]) => (callback) => settings.call(native, timed(callback)),
  );
  wrapMethod(native, "ping", (ping: NativeSession["ping"]) => (payload, callback) => {
    // Node's default ping payload is the real time, so use the simulated time instead.
    const time = Buffer.alloc(PING_BYTES);
    time.writeDoubleBE(nowMs());
    return ping.call(native, payload ?? time, timed(callback));
  });

  instance.atEnd(() => {
    for (const box of boxes) box.callback = null;
    // Free the session later, because it may be running right now.
    setImmediateNow(() => release(session, native, transport));
  });
  return transport;
}

/** Destroys the native session and its streams without calling any of the program's listeners. */
function release(session: Http2Session, native: NativeSession, transport: Transport): void {
  const { streams } = hiddenOf<{ readonly streams: Map<number, Http2Stream> }>(session, "state");
  for (const stream of streams.values()) {
    stream.destroy = () => stream;
    stream.emit = () => true;
    hiddenOf<{ destroy(): void } | undefined>(stream, "kHandle")?.destroy();
  }
  setOwner(native, DESTROYED);
  native.ondone = native.ongracefulclosecomplete = nothing;
  transport.cancelWrites();
  native.destroy(0, true);
}
