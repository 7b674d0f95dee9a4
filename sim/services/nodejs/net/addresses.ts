/** Converts between the IP addresses that programs see and those of the simulated network. */
import type { SocketAddress } from "../../../engine/world/sockets/port.ts";
import { statusOf } from "./system-errors.ts";

/** The object that `getsockname` and `getpeername` fill in. */
export interface NamedEnd {
  address?: string;
  port?: number;
  family?: string;
}

const MAPPED = "::ffff:";
export const ANY = "0.0.0.0";
export const ANY_6 = "::";
export const LOOPBACK = "127.0.0.1";
const LOOPBACK_6 = "::1";

/**
 * How a socket reports its IP address: as is, with IPv4 mapped to IPv6 (dual-stack servers), or not at all
 * (Unix sockets).
 */
export type EndKind = "plain" | "mapped" | "path";

export function describeEnd(end: NamedEnd, { address, port }: SocketAddress, kind: EndKind): number {
  if (kind === "path") return statusOf("EINVAL");
  end.address = kind === "mapped" && !address.includes(":") ? MAPPED + address : address;
  end.family = end.address.includes(":") ? "IPv6" : "IPv4";
  end.port = port;
  return 0;
}

export function isMapped(address: string): boolean {
  return address.toLowerCase().startsWith(MAPPED);
}

/**
 * Normalizes the destination address of a connection. Returns null for IPv6 addresses that no simulated
 * machine can have.
 */
export function targetOf(address: string): string | null {
  // Connecting to the wildcard address reaches the local machine.
  if (address === ANY) return LOOPBACK;
  if (address === ANY_6 || address === LOOPBACK_6) return LOOPBACK_6;
  if (isMapped(address)) return targetOf(address.slice(MAPPED.length));
  return address.includes(":") ? null : address;
}

/** @param own the machine's external IP address */
export function isOfMachine(address: string, own: string): boolean {
  return [ANY, ANY_6, LOOPBACK_6, own].includes(address) || address.startsWith("127.");
}
