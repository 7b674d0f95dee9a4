/**
 * Unix domain sockets. Only programs on the same machine can reach them, so each is simulated by a loopback
 * port. As on a real system, the socket file outlives a killed program, and the next program finds the path
 * in use.
 */
import { type Entry, GONE } from "../../../engine/world/disks/file-tree.ts";
import { StoredFile } from "../../../engine/world/disks/stored-file.ts";
import type { Listening, Socket } from "../../../engine/world/sockets/port.ts";
import { createTreeWalk } from "../files/tree-walk.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { LOOPBACK } from "./addresses.ts";
import type { SystemProblem } from "./system-errors.ts";
import { fsConstants } from "../host/constants.ts";

const MODE = fsConstants.S_IFSOCK | 0o755;

interface Owner {
  readonly instance: ProgramInstance;
  readonly port: number;
}

/** The program and loopback port behind each socket file. */
const owners = new WeakMap<Entry, Owner>();

/**
 * On Linux, a name that starts with a NUL byte is an abstract socket. It has no file, and disappears when its
 * program exits.
 */
const isAbstract = (path: string): boolean => path.startsWith("\0");

/** The loopback port behind each abstract socket name. */
const abstractPorts = new WeakMap<ProgramInstance, Map<string, number>>();

export interface PathListening extends Listening {
  /** Adds these permission bits to the socket file. */
  readonly permit: (mode: number) => void;
}

export function listenAt(
  instance: ProgramInstance,
  path: string,
  accept: (socket: Socket) => void,
): PathListening | SystemProblem {
  if (isAbstract(path)) return listenAtName(instance, path, accept);
  const { tree, find } = createTreeWalk(instance);
  const place = find(path);
  // Node reports EACCES if the parent folder does not exist.
  if (typeof place === "string") return "EACCES";
  const { folder, name, entry } = place;
  if (entry !== null) return "EADDRINUSE";
  const listening = instance.machine.sockets.listen({ address: LOOPBACK, port: 0 }, accept);
  if (typeof listening === "string") return listening;
  const file = new StoredFile(tree.attributes(MODE, instance.machine.timers.now().wallMs));
  tree.change([{ folder, name, entry: file }]);
  owners.set(file, { instance, port: listening.at.port });
  return {
    at: listening.at,
    permit: (mode) => void (file.attributes.mode |= mode),
    close() {
      listening.close();
      owners.delete(file);
      const now = find(path);
      if (typeof now === "string" || now.entry !== file) return;
      tree.change([{ folder, name, entry: folder.isOpen ? GONE : null }]);
    },
  };
}

function listenAtName(
  instance: ProgramInstance,
  name: string,
  accept: (socket: Socket) => void,
): PathListening | SystemProblem {
  const ports = abstractPorts.get(instance) ?? new Map<string, number>();
  if (ports.has(name)) return "EADDRINUSE";
  const listening = instance.machine.sockets.listen({ address: LOOPBACK, port: 0 }, accept);
  if (typeof listening === "string") return listening;
  abstractPorts.set(instance, ports.set(name, listening.at.port));
  return {
    at: listening.at,
    permit() {},
    close() {
      listening.close();
      ports.delete(name);
    },
  };
}

/** @returns the loopback port behind a Unix socket path */
export function portAt(instance: ProgramInstance, path: string): number | SystemProblem {
  if (isAbstract(path)) return abstractPorts.get(instance)?.get(path) ?? "ECONNREFUSED";
  const place = createTreeWalk(instance).find(path);
  if (typeof place === "string") return place === "ENOTDIR" ? place : "ENOENT";
  if (place.entry === null) return "ENOENT";
  if ((place.entry.attributes.mode & fsConstants.S_IWUSR) === 0) return "EACCES";
  const owner = owners.get(place.entry);
  return owner?.instance.isOver === false ? owner.port : "ECONNREFUSED";
}
