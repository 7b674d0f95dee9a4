/** Sends a program's UDP datagrams, and routes incoming ones to its sockets. */
import { isIP } from "node:net";
import { memoized } from "../../../engine/kernel/collections.ts";
import type { SocketAddress } from "../../../engine/world/sockets/port.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { ANY, ANY_6, isOfMachine, targetOf } from "../net/addresses.ts";
import type { SystemProblem } from "../net/system-errors.ts";
import { decodePacket, encodePacket, type Packet } from "./packet.ts";

/** A bound UDP socket. */
export interface Receiver {
  readonly at: SocketAddress;
  /** Whether the socket set `reuseAddr`. Sockets can share a port if all of them set it. */
  readonly isSharing: boolean;
  /** The multicast groups that the socket has joined. */
  readonly groups: ReadonlySet<string>;
  receive(packet: Packet): void;
}

const BROADCAST = "255.255.255.255";
const FREE_PORTS = { first: 49_152, count: 16_384 };

export const isMulticast = (address: string): boolean =>
  isIP(address) > 0 && /^(?:22[4-9]|23\d)\.|^ff/i.test(address);

export class UdpRouter {
  private readonly instance: ProgramInstance;
  readonly receivers = new Set<Receiver>();

  constructor(instance: ProgramInstance) {
    this.instance = instance;
    instance.machine.network.onFrame((_from, frame) => {
      const packet = decodePacket(frame);
      if (packet !== null) this.deliver(packet);
    });
  }

  /** @returns the port to bind, or an error code */
  findPort({ address, port }: SocketAddress, isSharing: boolean): number | SystemProblem {
    if (!isMulticast(address) && !isOfMachine(address, this.instance.machine.sockets.address))
      return "EADDRNOTAVAIL";
    if (port === 0) return this.freePort();
    const isTaken = [...this.receivers].some(
      ({ at, isSharing: isShared }) =>
        at.port === port && !(isShared && isSharing) && addressesOverlap(at.address, address),
    );
    return isTaken ? "EADDRINUSE" : port;
  }

  send(from: SocketAddress, to: SocketAddress, bytes: Uint8Array): void {
    const { network, sockets } = this.instance.machine;
    const isForAll = to.address === BROADCAST || isMulticast(to.address);
    const address = isForAll ? to.address : targetOf(to.address);
    // As on a real network, a datagram to an unknown address is dropped silently.
    if (address === null) return;
    const isOwn = !isForAll && isOfMachine(address, sockets.address);
    const own = isOwn && address !== sockets.address ? address : sockets.address;
    const source = [ANY, ANY_6].includes(from.address) ? own : from.address;
    const frame = encodePacket({
      from: { ...from, address: source },
      to: { ...to, address },
      bytes,
    });
    const name = sockets.nameOf?.(address) ?? null;
    const receiver = isOwn ? network.self : name;
    const machines = isForAll ? [network.self, ...network.peers] : [receiver];
    for (const machine of machines) if (machine !== null) network.send(machine, frame);
  }

  private deliver(packet: Packet): void {
    const { address, port } = packet.to;
    for (const receiver of this.receivers) {
      if (receiver.at.port !== port) continue;
      const isMeant = isMulticast(address)
        ? receiver.groups.has(address)
        : address === BROADCAST || addressesOverlap(receiver.at.address, address);
      if (!isMeant) continue;
      receiver.receive(packet);
      if (!isMulticast(address) && address !== BROADCAST) return;
    }
  }

  private freePort(): number {
    const taken = new Set([...this.receivers].map(({ at }) => at.port));
    let offset = Math.floor(this.instance.machine.random() * FREE_PORTS.count);
    while (taken.has(FREE_PORTS.first + offset)) offset = (offset + 1) % FREE_PORTS.count;
    return FREE_PORTS.first + offset;
  }
}

function addressesOverlap(one: string, other: string): boolean {
  return one === other || [one, other].some((each) => each === ANY || each === ANY_6);
}

const exchanges = new WeakMap<ProgramInstance, UdpRouter>();

export function udpRouterOf(instance: ProgramInstance): UdpRouter {
  return memoized(exchanges, instance, () => new UdpRouter(instance));
}
