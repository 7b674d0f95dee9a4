/** Recognizes the protocol of a connection that a recorded program has opened. */
import type { Reading } from "../../../engine/wire/input.ts";
import type { LoginWatch } from "../../databases/live/login-watch.ts";
import type { Peer } from "../../databases/live/peer.ts";
import { loginWatcherOf } from "../../databases/registry/logins.ts";

/**
 * Picks a protocol parser from a connection's first bytes. @param isFromClient whether the client sent them
 */
export function watchOf(bytes: Buffer, isFromClient: boolean): (watch: LoginWatch) => Reading {
  const text = bytes.toString("latin1", 0, 8192);
  const named = (protocol: Peer["protocol"]) =>
    function* ({ client, server, found }: LoginWatch): Reading {
      yield* (isFromClient ? client : server).peek();
      found({ protocol });
    };
  if (!isFromClient) {
    if (/^220[ -]/.test(text)) return named("smtp");
    // An HTTP/2 server may send first, starting with a SETTINGS frame.
    if (text.startsWith("\x04\0\0\0\0\0", 3)) return named("http");
  } else if (/^[A-Z-]+ \S+ HTTP\//.test(text)) return named("http");
  return loginWatcherOf(isFromClient ? "client" : "server", bytes) ?? named("unknown");
}
