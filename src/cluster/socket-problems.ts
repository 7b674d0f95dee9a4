import { errorCode } from "../storage/wal/error-code.ts";
import { SocketError, type SocketErrorCode } from "./sockets.ts";

const CODES: Readonly<Record<string, SocketErrorCode>> = {
  EADDRINUSE: "address-in-use",
  EADDRNOTAVAIL: "address-not-available",
  EAFNOSUPPORT: "address-not-available",
  EACCES: "not-allowed",
  EPERM: "not-allowed",
  ENOTFOUND: "unknown-host",
  EAI_AGAIN: "unknown-host",
  ECONNREFUSED: "refused",
  EHOSTUNREACH: "unreachable",
  ENETUNREACH: "unreachable",
  EHOSTDOWN: "unreachable",
  ETIMEDOUT: "timed-out",
  ECONNRESET: "reset",
  EPIPE: "reset",
};

const WORDS: Readonly<Record<SocketErrorCode, string | null>> = {
  "address-in-use": "another program uses this port",
  "address-not-available": "this machine does not have that address",
  "not-allowed": "permission denied",
  "unknown-host": "the host name was not found",
  refused: "the connection was refused",
  unreachable: "the host is unreachable",
  "timed-out": "no answer came",
  reset: "the peer reset the connection",
  failed: null,
};

export function problemOf(error: unknown, what: string): SocketError {
  const code = CODES[errorCode(error)] ?? "failed";
  const why = WORDS[code] ?? (error instanceof Error ? error.message : String(error));
  return new SocketError(code, `${what}: ${why}`, error);
}
