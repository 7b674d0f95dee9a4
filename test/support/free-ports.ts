import { freePort } from "../../sim/experiments/real/ports.ts";

/** Returns distinct loopback ports that are unused, and that no other socket gets by chance. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) ports.push(await freePort());
  return ports;
}
