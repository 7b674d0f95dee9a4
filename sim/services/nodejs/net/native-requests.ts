/** The writes and shutdowns of TLS that are under way. Node keeps an unfinished one for ever, and with it the whole run. */
import type { Socket } from "node:net";
import { Writable } from "node:stream";
import type { Request } from "../internals.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { statusOf } from "./system-errors.ts";

type Unfinished = Map<Request, Socket | null>;

const unfinished = new WeakMap<ProgramInstance, Unfinished>();
const setImmediateNow = setImmediate;

/** @param finish called once, at the latest when the program is gone */
export function nativeRequest(
  instance: ProgramInstance,
  socket: Socket | null,
  finish: (status: number) => void,
): Request {
  const all = unfinished.get(instance) ?? track(instance);
  const request: Request = { oncomplete: (status) => void (all.delete(request) && finish(status)) };
  all.set(request, socket);
  return request;
}

function track(instance: ProgramInstance): Unfinished {
  const all: Unfinished = new Map();
  unfinished.set(instance, all);
  // TLS may be at work right now.
  instance.atEnd(() => void setImmediateNow(() => cancel(all)));
  return all;
}

function cancel(all: Unfinished): void {
  for (const [request, socket] of all) {
    // With a blank state, the socket has no callback of the dead program to call.
    const _writableState: unknown = Reflect.get(new Writable(), "_writableState");
    Object.assign(socket ?? {}, { _writableState, destroy() {}, emit() {} });
    request.oncomplete(statusOf("ECANCELED"));
  }
}
