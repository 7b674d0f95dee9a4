/**
 * The values by which libraries tell one machine from another. They stay the same when the machine restarts.
 */
import type { Draw } from "../../engine/kernel/draw.ts";

export interface MachineIdentity {
  readonly mac: string;
  /** How long the machine has run before the simulation begins. Added to `process.hrtime` and `os.uptime`. */
  readonly uptimeMs: number;
  /** The contents of the files in which Linux identifies a machine, by their paths. */
  readonly files: ReadonlyMap<string, string>;
}

/**
 * The identity that all machines share when replaying a plan that was saved before each machine had its own.
 */
export const SHARED_IDENTITY: MachineIdentity = { mac: "02:00:00:00:00:01", uptimeMs: 0, files: new Map() };

const UPTIME_MS = { min: 60_000, max: 86_400_000 };

export function drawIdentity(draw: Draw, hostname: string): MachineIdentity {
  const hexBytes = (label: string, length: number): string[] =>
    Array.from({ length }, (_, at) => draw.at(at).int(label, 0, 255).toString(16).padStart(2, "0"));
  // A first byte of 02 marks a locally administered MAC address, as in a container.
  const mac = ["02", ...hexBytes("mac", 5)].join(":");
  const machineId = hexBytes("machine-id", 16).join("");
  const bootId = hexBytes("boot-id", 16)
    .join("")
    .replace(/(.{8})(.{4}).(.{3}).(.{3})/, "$1-$2-4$3-8$4-");
  const files = new Map([
    ["/etc/hostname", hostname],
    ["/etc/machine-id", machineId],
    ["/var/lib/dbus/machine-id", machineId],
    ["/proc/sys/kernel/hostname", hostname],
    ["/proc/sys/kernel/random/boot_id", bootId],
    ["/sys/class/net/eth0/address", mac],
  ]);
  return { mac, uptimeMs: draw.int("uptime", UPTIME_MS.min, UPTIME_MS.max), files };
}
