/**
 * Reports failed TLS handshakes. Clients and peers retry several times a second, so each cause is reported at
 * most once a minute.
 */
import type { Clock } from "@phyxius/clock";
import { messageOf } from "../base/errors.ts";
import { errorCode } from "../storage/wal/error-code.ts";
import { nameOfEndpoint } from "./endpoints.ts";
import type { Endpoint } from "./sockets.ts";

/** @param error an error, or the code with which OpenSSL has rejected a certificate */
export type HandshakeReport = (direction: "from" | "to", remote: Endpoint, error: unknown) => void;

const REPEAT_MS = 60_000;

export function createHandshakeReport(
  clock: Pick<Clock, "now">,
  report: (message: string) => void,
): HandshakeReport {
  /**
   * When each kind of failure was last reported, and how many reports were omitted since. The map stays
   * small, because it is keyed by direction and error code.
   */
  const causes = new Map<string, { readonly reportedMs: number; omitted: number }>();
  return (direction, remote, error) => {
    const code = typeof error === "string" ? error : errorCode(error);
    const { monoMs } = clock.now();
    const last = causes.get(`${direction} ${code}`);
    if (last !== undefined && monoMs - last.reportedMs < REPEAT_MS) return void last.omitted++;
    causes.set(`${direction} ${code}`, { reportedMs: monoMs, omitted: 0 });
    const omitted =
      last === undefined || last.omitted === 0 ? "" : ` (and ${last.omitted} more since the last report)`;
    report(
      `the TLS handshake of a connection ${direction} ${nameOfEndpoint(remote)} failed: ${reasonOf(code, error)}${omitted}`,
    );
  };
}

function reasonOf(code: string, error: unknown): string {
  if (typeof error === "string") return `its certificate was rejected with ${code}`;
  if (code === "ECONNRESET")
    return "the other side closed the connection, perhaps because it rejects this node's certificate";
  // For OpenSSL errors, report the code, because their message is mostly a location in OpenSSL's source.
  return code.startsWith("ERR_SSL_") ? code : messageOf(error);
}
