import { spawnSync } from "node:child_process";

/** Whether this machine lets a process mount a private tmpfs, which tests use as a small disk. */
export function canMount(): boolean {
  return spawnSync("unshare", ["-rm", "sh", "-c", "mount -t tmpfs tmpfs /mnt"]).status === 0;
}
