/**
 * A file system of its own for a machine, so that a fault can fill it. Linux lets every user mount one in
 * memory, as long as only the user's own programs see it. A process, the holder, keeps it until the end of the
 * run, and the programs of the machine start inside. So files outlive a program.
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
  /** The path at which the simulator finds a file of this disk. */
  outside(path: string): string;
  /** The same program, on this disk, with the files that are newer in the folder outside. */
  inside(start: ProgramStart, folder: string): Promise<ProgramStart>;
  /** Leaves no room on the disk, or the usual room. Resolves when that is so. */
  fill(isFull: boolean): Promise<void>;
  close(): void;
}

/**
 * The holder mounts the file system at the folder in its argument. Each line of its input then asks for another
 * size, and gets an answer: `full` is what is in use, which is never nothing, because no size means no limit.
 */
const HOLDER = `
mount -t tmpfs cache-sim "$1" && echo > "$1/.in-use" && echo done || exit 1
while read -r wanted; do
  size=50%
  [ "$wanted" = full ] && size=$(($(stat -f -c '(%b-%f)*%S' "$1")))
  mount -t tmpfs -o "remount,size=$size" cache-sim "$1" && echo done || echo failed
done`;

/** A program that writes may be faster than the holder, which looks first and then sets the size. */
const TRIES_MAX = 100;
/** How often somebody looks whether a full disk has room again. */
const LOOK_MS = 10;

function holderArgs(folder: string): string[] {
  // Root may mount. Others may where they are root, and that is in a world of their own.
  return [isRoot() ? "-m" : "-rm", "sh", "-c", HOLDER, "sh", folder];
}

function isRoot(): boolean {
  return process.getuid?.() === 0;
}

/** Why machines cannot have disks of their own on this computer. Null if they can. */
export function ownDiskProblem(): string | null {
  if (process.platform !== "linux") return "only Linux lets users limit a disk";
  for (const [command, args] of [
    ["nsenter", ["--version"]],
    ["unshare", holderArgs(tmpdir())],
  ] as const) {
    const { error, status, stderr } = spawnSync(command, args, { input: "full\n", encoding: "utf8" });
    // Whoever ends before it has read its input is there all the same.
    const isMissing = error !== undefined && "code" in error && error.code === "ENOENT";
    if (isMissing) return `there is no program ${command}`;
    if (status !== 0) return stderr.trim().split("\n").at(-1) ?? `${command} does not work`;
  }
  return null;
}

/**
 * @param folder where the machine has its files; it stays empty for everybody else
 * @throws Error if there cannot be one
 */
export async function openOwnDisk(folder: string, reaper: Reaper): Promise<OwnDisk> {
  // It ends with its input, and so with the simulator.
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

  /** When a program deletes a file, somebody else takes the room. */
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
      // Some programs refuse to run as root.
      const asUser = isRoot()
        ? []
        : ["unshare", `--map-user=${process.getuid?.()}`, `--map-group=${process.getgid?.()}`];
      return {
        ...start,
        command: "nsenter",
        args: [
          ...enter,
          "-t",
          String(id),
          ...asUser,
          "sh",
          "-c",
          `cd "$0" && exec "$@"`,
          own,
          command,
          ...args,
        ],
      };
    },
    async fill(isFull) {
      wanted.isFull = isFull;
      await resize();
      // It fails when the run ends before the fault does.
      if (isFull) keepFull().catch(() => {});
    },
    close() {
      wanted.isFull = false;
      if (id !== undefined) killGroup(id);
    },
  };
}

/** Whoever starts a program may have written its settings into the folder. */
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
