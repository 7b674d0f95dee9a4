/** Makes an HTTP/2 stream use the simulated clock and disk. */
import type { Http2Stream, OutgoingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { httpDateOf, namesDate } from "../http/date-header.ts";
import { symbolOf } from "../internals.ts";
import { withMachineTimer } from "../net/idle-timer.ts";
import { activeWiretap } from "../net/wiretap.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { wrapMethod } from "../replacement.ts";
import { createFileResponses } from "./file-responses.ts";
import { guarded } from "./native-calls.ts";

type Method = (...args: unknown[]) => unknown;
type Respond = (headers?: OutgoingHttpHeaders | string[], options?: { readonly sendDate?: boolean }) => void;

export function adoptStream(instance: ProgramInstance, stream: Http2Stream): Http2Stream {
  wrapMethod(stream, "setTimeout", withMachineTimer);
  wrapMethod(stream, "emit", guarded);
  // Freeing an ended program's session cancels its writes, and their callbacks must not run.
  for (const name of ["_write", "_writev"]) {
    wrapCallback(stream, name, (done) => guarded((error) => instance.isOver || done(error)));
  }
  if ("respond" in stream) adoptServerStream(instance, stream as ServerHttp2Stream);
  activeWiretap()?.stream(stream);
  return stream;
}

function adoptServerStream(instance: ProgramInstance, stream: ServerHttp2Stream): void {
  wrapMethod(stream, "respond", (respond: Respond): Respond => (headers = {}, options) => {
    const needsDate = typeof headers === "object" && (options?.sendDate ?? true) && !namesDate(headers);
    respond.call(stream, needsDate ? withDate(headers, httpDateOf(instance)) : headers, options);
  });
  // Node calls this internal method to send the headers when a program writes without calling `respond`.
  wrapMethod(
    stream,
    symbolOf(Object.getPrototypeOf(stream) as object, "proceed"),
    () => () => stream.respond(),
  );
  wrapCallback(stream, "pushStream", (callback) => (error, pushed, ...rest) => {
    return callback(error, pushed && adoptStream(instance, pushed as Http2Stream), ...rest);
  });
  for (const [name, method] of Object.entries(createFileResponses(instance, stream))) {
    wrapMethod(stream, name, () => method);
  }
}

function withDate(headers: OutgoingHttpHeaders | string[], date: string): OutgoingHttpHeaders | string[] {
  // `Object.assign` preserves the symbol property that lists an array's sensitive headers.
  return Array.isArray(headers) ? Object.assign([...headers, "date", date], headers) : { ...headers, date };
}

function wrapCallback(stream: Http2Stream, name: string, wrap: (callback: Method) => Method): void {
  wrapMethod(stream, name, (method: Method): Method => (...args) => {
    return method.apply(
      stream,
      args.map((each) => (typeof each === "function" ? wrap(each as Method) : each)),
    );
  });
}
