import { osConstants } from "../host/constants.ts";
import { SYSTEM_ERRORS } from "../host/error-numbers.ts";

export type FileProblem =
  | "EACCES"
  | "EBADF"
  | "EEXIST"
  | "EINVAL"
  | "EIO"
  | "EISDIR"
  | "ENAMETOOLONG"
  | "ENOENT"
  | "ENOSPC"
  | "ENOTDIR"
  | "ENOTEMPTY"
  | "EPERM";

/** The error that Node throws when a folder is removed or copied without `recursive`. */
export function folderError(syscall: "rm" | "cp", path: string): Error {
  const what =
    syscall === "rm" ? "Path is a directory" : "Recursive option not enabled, cannot copy a directory";
  const error = new Error(`${what}: ${syscall} returned EISDIR (is a directory) ${path}`);
  return Object.assign(error, { code: "ERR_FS_EISDIR", errno: osConstants.errno.EISDIR, syscall, path });
}

/** Creates a file system error in Node's format. */
export function fileError(code: FileProblem, syscall: string, path?: string, dest?: string): Error {
  const errno = -osConstants.errno[code];
  const what = SYSTEM_ERRORS.get(errno)?.[1] ?? "";
  const where = (path === undefined ? "" : ` '${path}'`) + (dest === undefined ? "" : ` -> '${dest}'`);
  const error = new Error(`${code}: ${what}, ${syscall}${where}`);
  return Object.assign(error, {
    errno,
    code,
    syscall,
    ...(path !== undefined && { path }),
    ...(dest !== undefined && { dest }),
  });
}
