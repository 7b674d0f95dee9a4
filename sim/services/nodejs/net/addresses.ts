/** Addresses as programs give them, and as they are shown to programs. */
import type { SocketAddress } from "../../../engine/world/sockets/port.ts";
import { statusOf } from "./system-errors.ts";

/** What `getsockname` and `getpeername` fill in. */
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

/** How an end is shown. To a server that listens for both, IPv4 looks like IPv6; where there is a path, nothing does. */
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

/** Where a connection to an address leads; null where no machine can be. */
export function targetOf(address: string): string | null {
  // Whoever connects to any address means this machine.
  if (address === ANY) return LOOPBACK;
  if (address === ANY_6 || address === LOOPBACK_6) return LOOPBACK_6;
  if (isMapped(address)) return targetOf(address.slice(MAPPED.length));
  return address.includes(":") ? null : address;
}

/** @param own the machine's address for others */
export function isOfMachine(address: string, own: string): boolean {
  return [ANY, ANY_6, LOOPBACK_6, own].includes(address) || address.startsWith("127.");
}
