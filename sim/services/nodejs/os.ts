/** `node:os` for a simulated program. It reports simulated values, so that runs do not depend on the host. */
import os from "node:os";
import { changedModule } from "./changed-module.ts";
import type { ProgramInstance } from "./program-instance.ts";
import { MACHINE } from "./host/binaries.ts";
import { osConstants } from "./host/constants.ts";

const MEMORY_BYTES = 4_294_967_296;
const CORE = {
  model: "simulated",
  speed: 1000,
  times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 },
};
const PRIORITY_MAX = 20;
const NOBODY = 2_147_483_647;
const LOOPBACK = {
  address: "127.0.0.1",
  netmask: "255.0.0.0",
  family: "IPv4",
  mac: "00:00:00:00:00:00",
  internal: true,
  cidr: "127.0.0.1/8",
};

const LOOPBACK_6 = {
  ...LOOPBACK,
  address: "::1",
  netmask: "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff",
  family: "IPv6",
  cidr: "::1/128",
  scopeid: 0,
};

/** These values must not depend on the host, because S3 and MongoDB clients send them to the server. */
const SYSTEM = {
  platform: () => MACHINE.platform,
  arch: () => MACHINE.arch,
  machine: () => "x86_64",
  type: () => "Linux",
  release: () => "6.1.0",
  version: () => "#1 SMP",
};

export function createOs(instance: ProgramInstance, uptimeMs: () => number): typeof os {
  let priority = 0;
  const homedir = (): string => instance.env["HOME"] ?? "/home/node";
  return changedModule(os, {
    ...(osConstants !== os.constants && { EOL: "\n", devNull: "/dev/null", constants: osConstants }),
    ...SYSTEM,
    hostname: () => instance.machine.id,
    uptime: () => (instance.identity.uptimeMs + uptimeMs()) / 1000,
    tmpdir() {
      const { TMPDIR, TMP, TEMP } = instance.env;
      return (TMPDIR || TMP || TEMP || "/tmp").replace(/(?<=.)\/$/, "");
    },
    getPriority: () => priority,
    setPriority(...given: readonly [pid: number, priority?: number]) {
      // For invalid arguments, let Node throw its usual error. The pid `NOBODY` ensures that no real process
      // is changed.
      const wanted = given.length === 1 ? given[0] : given[1];
      const isUsual =
        typeof given[0] === "number" && Number.isInteger(wanted) && Math.abs(Number(wanted)) <= PRIORITY_MAX;
      if (!isUsual) os.setPriority(typeof given[0] === "number" ? NOBODY : given[0], wanted as number);
      priority = wanted as number;
    },
    homedir,
    userInfo: () => ({ username: "node", uid: 1000, gid: 1000, shell: "/bin/sh", homedir: homedir() }),
    cpus: () => [{ ...CORE }],
    availableParallelism: () => 1,
    loadavg: () => [0, 0, 0],
    totalmem: () => MEMORY_BYTES,
    freemem: () => MEMORY_BYTES / 2,
    networkInterfaces() {
      const { address } = instance.machine.sockets;
      const own = { ...LOOPBACK, address, mac: instance.identity.mac, internal: false, cidr: `${address}/8` };
      return { lo: [{ ...LOOPBACK }, { ...LOOPBACK_6 }], eth0: [own] };
    },
  });
}
