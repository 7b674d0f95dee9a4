import type { SocketProblem } from "../../../engine/world/sockets/port.ts";
import { osConstants } from "../host/constants.ts";

/** libuv's error numbers for DNS failures, which have no errno in the operating system. */
const LOOKUP_ERRORS: Readonly<Record<string, number>> = { EAI_AGAIN: -3001, ENOTFOUND: -3008 };

export type SystemProblem =
  | SocketProblem
  | "EACCES"
  | "EBADF"
  | "ECANCELED"
  | "EDESTADDRREQ"
  | "EMSGSIZE"
  | "EINVAL"
  | "ENOENT"
  | "ENOTCONN"
  | "ENOTDIR"
  | "EPIPE";

/** Converts an error code to the negative status number that Node's handles report. */
export function statusOf(problem: SystemProblem): number {
  return LOOKUP_ERRORS[problem] ?? -osConstants.errno[problem as keyof typeof osConstants.errno];
}

/** Creates the error of a failed `dns.lookup` or `dns.lookupService`. */
export function lookupError(syscall: string, code: SocketProblem, hostname: string): Error {
  const error = new Error(`${syscall} ${code} ${hostname}`);
  return Object.assign(error, { errno: statusOf(code), code, syscall, hostname });
}
