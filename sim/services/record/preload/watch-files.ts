/**
 * Records the files that a process uses. After the first request, each file is copied before it is first
 * changed.
 */
// oxlint-disable-next-line no-restricted-imports -- It is only watched.
import fs from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { FileUse } from "../events.ts";
import { keepFile } from "../keep-file.ts";
import type { EventLog } from "./event-log.ts";
import type { Hooks } from "./hooks.ts";

/**
 * How each `node:fs` function uses its leading path arguments. Streams and `cp` call these functions
 * internally.
 */
const USES: Readonly<Record<string, readonly FileUse[]>> = {
  readFile: ["read"],
  writeFile: ["write"],
  appendFile: ["append"],
  truncate: ["write"],
  unlink: ["write"],
  rm: ["remove"],
  rename: ["remove", "write"],
  copyFile: ["read", "write"],
};
const CODE = /\.(?:[cm]?[jt]sx?|node)$/;
const IN_PACKAGE = /[\\/]node_modules[\\/]/;
const OF_THE_SYSTEM = /^\/(?:dev|proc|sys)\//;

function useOf(flags: unknown): FileUse {
  const { O_APPEND, O_RDWR, O_WRONLY } = fs.constants;
  if (typeof flags === "number")
    return flags & O_APPEND ? "append" : flags & (O_RDWR | O_WRONLY) ? "write" : "read";
  if (typeof flags !== "string" || !/[wa+]/.test(flags)) return "read";
  return /^a[sx]?$/.test(flags) ? "append" : "write";
}

/** Reports a file access. `isForRequests` defaults to true from the first request until the process exits. */
export type UseFile = (given: unknown, use: FileUse, isForRequests?: boolean) => void;

/**
 * Starts recording file accesses into the folder `session`. Returns a function for reporting files that a
 * native addon uses.
 */
export function watchFiles(
  log: EventLog,
  hooks: Hooks,
  session: string,
  on: { readonly code: (path: string) => void; readonly change: (path: string) => void },
): UseFile {
  const seen = new Set<string>();
  const isNew = (key: string): boolean => seen.size < seen.add(key).size;

  let isExiting = false;
  process.on("exit", () => void (isExiting = true));

  const useFile: UseFile = (given, use, isForRequests) => {
    if (given instanceof URL && given.protocol !== "file:") return;
    const name = given instanceof URL ? fileURLToPath(given) : Buffer.isBuffer(given) ? String(given) : given;
    // An empty name would resolve to the working directory.
    if (typeof name !== "string" || name === "") return;
    const path = resolve(name);
    if (CODE.test(path) && use === "read") {
      if (isNew(path)) log.note({ type: "code", path });
      return on.code(path);
    }
    if (IN_PACKAGE.test(path) || OF_THE_SYSTEM.test(path) || path.startsWith(session)) return;
    if ((use === "write" || use === "remove") && isForRequests === undefined && !CODE.test(path))
      on.change(path);
    const isLate = isForRequests ?? (log.hasBegun() && !isExiting);
    if (!isNew(`${use} ${isLate} ${log.hasBegun()} ${path}`)) return;
    // Copy only for processes that belong to the service, since a compiler in watch mode writes files too.
    if (log.hasBegun() && log.isOpen() && use !== "read") keepFile(session, path, use === "remove");
    log.note({ type: "file", path, use, isLate });
  };

  const owners: [object, string][] = [
    [fs, ""],
    [fs, "Sync"],
    [fs.promises, ""],
  ];
  for (const [owner, ending] of owners) {
    hooks.before(owner, `open${ending}`, ([path, flags]) => useFile(path, useOf(flags)));
    for (const [name, uses] of Object.entries(USES))
      hooks.before(owner, name + ending, (args) => uses.forEach((use, at) => useFile(args[at], use)));
  }
  return useFile;
}
