import { site, type Site } from "../../kernel/choices.ts";
import type { Kernel } from "../../kernel/kernel.ts";
import type { Endpoint } from "../network/link.ts";
import type { Names } from "./names.ts";
import type { ListenAddress, Listening, SocketAddress, SocketProblem } from "./port.ts";
import type { SimulatedSocket, SocketHost } from "./socket.ts";

export interface Listener {
  readonly host: SocketHost;
  readonly at: ListenAddress;
  readonly accept: (socket: SimulatedSocket) => void;
}

/** The ephemeral port range, as defined by IANA. */
const FREE_PORTS = { first: 49_152, count: 16_384 };
/**
 * An offset for the counter of port choices. It keeps an operation's port choices apart from its other random
 * choices, so that adding one kind does not change the other.
 */
const PORTS = 0x1c000000;

export class Ports {
  private readonly kernel: Kernel;
  private readonly names: Names;
  private readonly listeners = new Map<string, readonly Listener[]>();
  private readonly sites = new Map<Endpoint, Site>();

  constructor(kernel: Kernel, names: Names) {
    this.kernel = kernel;
    this.names = names;
  }

  /** @param taken the ports that the machine's connections use */
  listen(listener: Listener, taken: ReadonlySet<number>): Listening | SocketProblem {
    const { host, at, accept } = listener;
    const { endpoint } = host;
    if (!isAnyAddress(at.address) && this.names.machineAt(at.address, endpoint) !== endpoint) {
      return "EADDRNOTAVAIL";
    }
    const port = at.port === 0 ? this.free(endpoint, taken) : at.port;
    const others = this.listenersAt(endpoint, port);
    const isTaken = others.some((other) => covers(other.at, at.address) || covers(at, other.at.address));
    if (isTaken) return "EADDRINUSE";
    const own: Listener = { host, at: { ...at, port }, accept };
    this.set(endpoint, port, [...others, own]);
    return {
      at: own.at,
      close: () => {
        const rest = this.listenersAt(endpoint, port).filter((each) => each !== own);
        this.set(endpoint, port, rest);
      },
    };
  }

  listenerAt(machine: Endpoint, { address, port }: SocketAddress): Listener | null {
    return this.listenersAt(machine, port).find(({ at }) => covers(at, address)) ?? null;
  }

  hasListener(machine: Endpoint, port: number): boolean {
    return this.listeners.has(keyOf(machine, port));
  }

  openAt(machine: Endpoint): readonly number[] {
    return [...this.listeners.values()].flatMap(([first]) =>
      first?.host.endpoint === machine ? [first.at.port] : [],
    );
  }

  clear(endpoint: Endpoint): void {
    for (const [key, [first]] of this.listeners) {
      if (first?.host.endpoint === endpoint) this.listeners.delete(key);
    }
  }

  private listenersAt(machine: Endpoint, port: number): readonly Listener[] {
    return this.listeners.get(keyOf(machine, port)) ?? [];
  }

  private set(machine: Endpoint, port: number, listeners: readonly Listener[]): void {
    if (listeners.length > 0) this.listeners.set(keyOf(machine, port), listeners);
    else this.listeners.delete(keyOf(machine, port));
  }

  /**
   * Draws a free port. The draw depends only on the operation or background work that needs the port, and not
   * on other requests.
   */
  free(endpoint: Endpoint, taken: ReadonlySet<number>): number {
    const { cause, chooser } = this.kernel;
    let place = this.sites.get(endpoint);
    if (place === undefined) this.sites.set(endpoint, (place = site(`port/${endpoint.id}`)));
    const quantile = chooser.quantile(place, cause, cause.nextOrdinal(PORTS + endpoint.lane));
    let offset = Math.floor(quantile * FREE_PORTS.count);
    const isTaken = (port: number): boolean => taken.has(port) || this.hasListener(endpoint, port);
    while (isTaken(FREE_PORTS.first + offset)) offset = (offset + 1) % FREE_PORTS.count;
    return FREE_PORTS.first + offset;
  }
}

export function covers(at: ListenAddress, address: string): boolean {
  if (at.address === address) return true;
  if (!isAnyAddress(at.address)) return false;
  const isIpv6 = address.includes("::");
  return at.address === "0.0.0.0" ? !isIpv6 : isIpv6 || at.isOnlyIpv6 !== true;
}

export function isAnyAddress(address: string): boolean {
  return address === "0.0.0.0" || address === "::" || address === "";
}

function keyOf({ id }: Endpoint, port: number): string {
  return `${id}:${port}`;
}
