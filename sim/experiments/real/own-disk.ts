/**
 * A private file system for one machine, so that a fault can fill it. Linux lets any user mount a tmpfs in a
 * new mount namespace. A holder process keeps the namespace alive until the run ends, and the machine's
 * programs start inside it, so files survive restarts.
 */
import { spawn, spawnSync } from "node:child_process";
import { cp, stat, statfs } from "node:fs/promises";
import { tmpdir } from "node:os";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import type { ProgramStart } from "../../engine/contract/programs.ts";
import { killGroup } from "./kill-group.ts";
import type { Reaper } from "./reaper.ts";

export interface OwnDisk {
  /** Maps a path on this disk to the path at which the simulator can reach it. */
  outside(path: string): string;
  /**
   * Wraps a command so that it runs on this disk, after copying in any files that are newer in the folder
   * outside.
   */
  inside(start: ProgramStart, folder: string): Promise<ProgramStart>;
  /** Shrinks the disk until it is full, or restores its normal size. Resolves when that is done. */
  fill(isFull: boolean): Promise<void>;
  close(): void;
}

/**
 * The holder's shell script. It mounts a tmpfs at the folder in its argument, and then resizes it for each
 * line of input. `full` sets the size to the space in use. A marker file keeps that above zero, because size
 * 0 means unlimited.
 */
const HOLDER = `
mount -t tmpfs cache-sim "$1" && echo > "$1/.in-use" && echo done || exit 1
while read -r wanted; do
  size=50%
  [ "$wanted" = full ] && size=$(($(stat -f -c '(%b-%f)*%S' "$1")))
  mount -t tmpfs -o "remount,size=$size" cache-sim "$1" && echo done || echo failed
done`;

/**
 * How many times to try resizing the disk. A resize fails if a program writes after the used space was
 * measured and before the disk is remounted.
 */
const TRIES_MAX = 100;
/** How often a full disk is polled for free space. */
const LOOK_MS = 10;

function holderArgs(folder: string): string[] {
  // Root needs only a mount namespace. Other users also need a user namespace in which they are mapped to
  // root.
  return [isRoot() ? "-m" : "-rm", "sh", "-c", HOLDER, "sh", folder];
}

function isRoot(): boolean {
  return process.getuid?.() === 0;
}

/** Returns why machines cannot have private disks on this computer, or null if they can. */
export function ownDiskProblem(): string | null {
  if (process.platform !== "linux") return "only Linux lets users limit a disk";
  for (const [command, args] of [
    ["nsenter", ["--version"]],
    ["unshare", holderArgs(tmpdir())],
  ] as const) {
    const { error, status, stderr } = spawnSync(command, args, { input: "full\n", encoding: "utf8" });
    // Only ENOENT means that the program is missing. EPIPE just means that it exited before reading its
    // input.
    const isMissing = error !== undefined && "code" in error && error.code === "ENOENT";
    if (isMissing) return `there is no program ${command}`;
    if (status !== 0) return stderr.trim().split("\n").at(-1) ?? `${command} does not work`;
  }
  return null;
}

/**
 * Creates a machine's private disk.
 *
 * @param folder the mount point, which stays empty for processes outside the namespace
 * @throws Error if the disk cannot be created
 */
export async function openOwnDisk(folder: string, reaper: Reaper): Promise<OwnDisk> {
  // This helper process keeps the mount namespace alive. It exits when its input closes, so it ends when the
  // simulator does.
  const holder = spawn("unshare", holderArgs(folder), { stdio: ["pipe", "pipe", "pipe"], detached: true });
  const id = holder.pid;
  if (id !== undefined) reaper.started(id);
  let problem = "";
  holder.on("error", ({ message }) => (problem = message));
  holder.stdin.on("error", () => {});
  holder.stderr.on("data", (text) => (problem = String(text).trim()));
  const answers = createInterface({ input: holder.stdout })[Symbol.asyncIterator]();
  const failed = (): Error => new Error(`the disk of ${folder} cannot be limited: ${problem}`);
  const isDone = async (): Promise<boolean> => {
    const { done, value } = await answers.next();
    if (done === true) throw failed();
    return value === "done";
  };
  if (!(await isDone())) throw failed();
  const outside = (path: string): string => `/proc/${id}/root${path}`;
  const wanted = { isFull: false };
  let turn = Promise.resolve();

  function resize(): Promise<void> {
    turn = turn.then(async () => {
      for (let tries = 0; tries < TRIES_MAX; tries++) {
        holder.stdin.write(wanted.isFull ? "full\n" : "usual\n");
        if (await isDone()) return;
      }
      throw failed();
    });
    return turn;
  }

  /** Keeps the disk full, by shrinking it again whenever a program frees space. */
  async function keepFull(): Promise<void> {
    while (wanted.isFull) {
      const { bfree } = await statfs(outside(folder));
      if (bfree > 0) await resize();
      await sleep(LOOK_MS);
    }
  }

  return {
    outside,
    async inside({ command, args, ...start }, own) {
      await copyNewer(own, outside(own));
      const enter = isRoot() ? ["-m"] : ["--preserve-credentials", "-U", "-m"];
      // Map back from the namespace's root to the real user, because some programs refuse to run as root.
      const asUser = isRoot()
        ? []
        : ["unshare", `--map-user=${process.getuid?.()}`, `--map-group=${process.getgid?.()}`];
      const inFolder = ["sh", "-c", `cd "$0" && exec "$@"`, own, command, ...args];
      return { ...start, command: "nsenter", args: [...enter, "-t", String(id), ...asUser, ...inFolder] };
    },
    async fill(isFull) {
      wanted.isFull = isFull;
      await resize();
      // Ignore errors: polling fails if the run ends before the fault does.
      if (isFull) keepFull().catch(() => {});
    },
    close() {
      wanted.isFull = false;
      if (id !== undefined) killGroup(id);
    },
  };
}

/**
 * Copies new and changed files, such as the settings that were written to the folder for a program's start.
 */
function copyNewer(from: string, to: string): Promise<void> {
  return cp(from, to, {
    recursive: true,
    preserveTimestamps: true,
    async filter(source, target) {
      const [own, known] = await Promise.all([stat(source), stat(target).catch(() => null)]);
      return known === null || own.isDirectory() || own.mtimeMs > known.mtimeMs;
    },
  });
}
