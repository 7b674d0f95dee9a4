import type { SocketProblem } from "../../../engine/world/sockets/port.ts";
import { osConstants } from "../host/constants.ts";

/** libuv's own numbers, for what no operating system has one. */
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

/** A problem as Node's handles report it: a negative number. */
export function statusOf(problem: SystemProblem): number {
  return LOOKUP_ERRORS[problem] ?? -osConstants.errno[problem as keyof typeof osConstants.errno];
}
