/**
 * `node:http2` for a simulated program. It runs Node's real implementation (nghttp2) on simulated sockets and
 * the simulated clock.
 */
import type http from "node:http";
import type http2 from "node:http2";
import { Duplex } from "node:stream";
import type { TLSSocket } from "node:tls";
import { promisify } from "node:util";
import { changedModule } from "../changed-module.ts";
import { limitWhenListening } from "../http/http-replacements.ts";
import { hiddenOf, ownerOf } from "../internals.ts";
import { type ProgramInstance, runningInstance } from "../program-instance.ts";
import { wrapMethod } from "../replacement.ts";
import { internalTimeout } from "../time/timers.ts";
import { adoptSession, connectSession, type NativeSession } from "./session.ts";

const UNKNOWN_PROTOCOL_MS = 10_000;

let loaded: typeof http2 | null = null;

/**
 * Loads `node:http2` and patches its native session class, found through a sample session. Real sessions are
 * unaffected.
 */
function load(): typeof http2 {
  const real = process.getBuiltinModule("http2");
  const sample = real.performServerHandshake(
    new Duplex({ read() {}, write: (_bytes, _encoding, done) => done() }),
  );
  const prototype = Object.getPrototypeOf(hiddenOf(sample, "kHandle")) as object;
  sample.destroy();
  wrapMethod(prototype, "consume", (original: NativeSession["consume"]) => {
    return function consume(this: NativeSession, handle) {
      const instance = runningInstance();
      original.call(this, instance === null ? handle : connectSession(instance, this, ownerOf(handle)));
    };
  });
  return real;
}

export function createHttp2(instance: ProgramInstance): typeof http2 {
  const real = (loaded ??= load());

  function connect(...args: Parameters<typeof http2.connect>): http2.ClientHttp2Session {
    const session = real.connect(...args);
    adoptSession(instance, session);
    return session;
  }
  Object.defineProperty(connect, promisify.custom, {
    value: (authority: string, options?: http2.ClientSessionOptions) =>
      new Promise((resolve, reject) => {
        connect(authority, options, (session) => resolve(session.off("error", reject))).once("error", reject);
      }),
  });

  function createSecureServer(options?: http2.SecureServerOptions, listener?: () => void): object {
    const server = real.createSecureServer(options as http2.SecureServerOptions, listener);
    if (options?.allowHTTP1 === true) limitWhenListening(instance, server as unknown as http.Server);
    else limitUnknownProtocols(instance, server, options?.unknownProtocolTimeout ?? UNKNOWN_PROTOCOL_MS);
    return server;
  }

  return changedModule(real, { connect, createSecureServer });
}

/**
 * Node destroys the socket of a client without HTTP/2 after a real timeout. This moves that timeout to the
 * simulated clock.
 */
function limitUnknownProtocols(
  instance: ProgramInstance,
  server: http2.Http2SecureServer,
  delayMs: number,
): void {
  server.on("secureConnection", (socket: TLSSocket) => {
    if (!socket.writableEnded || socket.alpnProtocol === "h2" || server.listenerCount("unknownProtocol") > 0)
      return;
    // Call Node's `close` listener, which cancels the real timer.
    (socket.listeners("close").at(-1) as () => void)();
    const timer = internalTimeout(instance, { callback: () => socket.destroy(), delayMs });
    socket.once("close", () => timer.close());
  });
}
