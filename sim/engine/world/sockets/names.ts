import { site, type Site } from "../../kernel/choices.ts";
import type { Kernel } from "../../kernel/kernel.ts";
import type { Endpoint } from "../network/link.ts";
import { ANYWHERE, machinesAt, type Places } from "../network/places.ts";
import type { SocketProblem } from "./port.ts";
import { memoized } from "../../kernel/collections.ts";

export interface NamingImpairment {
  /** Probability that a look-up fails, after the longest time that it may take. */
  readonly fails?: number;
  /** How much longer each look-up takes, in microseconds. */
  readonly extraUs?: number;
  /** A machine whose name still resolves to its former address. */
  readonly outdated?: string;
}

/**
 * The host name that resolves to all machines. A zone's name resolves to its machines, and a machine's name
 * to itself.
 */
const EVERY_MACHINE = "cluster";

const LOOKUP_US = { min: 200, max: 5000 };
/** The resolver's retry interval, and the time after which it gives up. */
const ASK_AGAIN_US = 2_000_000;
const GIVE_UP_US = 10_000_000;

const LOOPBACK = "127.0.0.1";
const LOOPBACK_6 = "::1";
/** All addresses that begin like this belong to the machine itself. */
const LOOPBACK_NET = "127.";
const ADDRESS = /^\d+\.\d+\.\d+\.\d+$/;
/**
 * Additional addresses have a second byte of at least this. In a machine's main address, that byte counts how
 * often the machine has moved.
 */
const ADDED_FROM = 200;
/**
 * Added to the counter id for DNS lookups, so that they are numbered separately from other random choices
 * with the same cause. An extra lookup then does not change those choices, and vice versa.
 */
const LOOKUPS = 0x18000000;

/**
 * Simulates DNS: the addresses of machines, and the names that resolve to them. A lookup takes time and may
 * fail.
 */
export class Names {
  private readonly kernel: Kernel;
  private readonly places: Places;
  private readonly byAddress = new Map<string, Endpoint>();
  private readonly addresses = new Map<string, string>();
  private readonly former = new Map<string, string>();
  private readonly assigned = new Set<string>();
  /** Former addresses that now belong to another host, which refuses connections. */
  private readonly taken = new Set<string>();
  private readonly impairments = new Map<object, NamingImpairment>();
  private readonly groups = new Map<string, readonly string[]>();
  private readonly sites = new Map<string, { readonly delay: Site; readonly failure: Site }>();
  private addedCount = 1;

  constructor(kernel: Kernel, endpoints: readonly Endpoint[], places: Places) {
    this.kernel = kernel;
    this.places = places;
    for (const endpoint of endpoints) this.settle(endpoint, 0);
  }

  impose(owner: object, impairment: NamingImpairment): void {
    this.impairments.set(owner, impairment);
  }

  lift(owner: object): void {
    this.impairments.delete(owner);
  }

  group(name: string, machines: readonly string[]): void {
    this.groups.set(name, machines);
  }

  addressOf(machine: string): string {
    return this.addresses.get(machine) as string;
  }

  /** @param asker the machine that connects; loopback addresses lead to itself */
  machineAt(address: string, asker: Endpoint): Endpoint | null {
    const isOwn = address.startsWith(LOOPBACK_NET) || address === LOOPBACK_6;
    return isOwn ? asker : (this.byAddress.get(address) ?? null);
  }

  nameOf(address: string): string | null {
    return address === LOOPBACK || address === LOOPBACK_6
      ? "localhost"
      : (this.byAddress.get(address)?.id ?? null);
  }

  isAnswering(endpoint: Endpoint, address: string): boolean {
    return !endpoint.isDark && this.machineAt(address, endpoint) === endpoint;
  }

  wasAssigned(address: string): boolean {
    return this.assigned.has(address);
  }

  isTaken(address: string): boolean {
    return this.taken.has(address);
  }

  /**
   * Gives the machine a new address. The old one becomes unreachable, or refuses connections if `isTaken`.
   */
  move(endpoint: Endpoint, isTaken = false): void {
    const address = this.addressOf(endpoint.id);
    if (isTaken) this.taken.add(address);
    this.former.set(endpoint.id, address);
    this.byAddress.delete(address);
    this.settle(endpoint, Number(address.split(".")[1]) + 1);
  }

  /** Gives the machine an additional address, which becomes its default. It keeps the others. */
  add(endpoint: Endpoint): void {
    const number = this.addedCount++;
    const address = `10.${ADDED_FROM + ((number >> 16) % 50)}.${(number >> 8) & 0xff}.${number & 0xff}`;
    this.byAddress.set(address, endpoint);
    this.addresses.set(endpoint.id, address);
    this.assigned.add(address);
  }

  /** Resolves a host name, and calls back in an event of the requesting machine. */
  lookup(
    host: string,
    asker: Endpoint,
    callback: (problem: SocketProblem | null, addresses: readonly string[]) => void,
  ): void {
    const { kernel } = this;
    const { cause, chooser } = kernel;
    const ordinal = cause.nextOrdinal(LOOKUPS + asker.lane);
    const { delay, failure } = this.sitesOf(asker);
    // A machine finds its own name in /etc/hosts, so no fault of DNS affects that name.
    const isOwn = host.toLowerCase() === asker.id.toLowerCase();
    const share = isPlain(host) || isOwn ? 0 : this.failingShare();
    const luck = share > 0 ? chooser.quantile(failure, cause, ordinal) : 0;
    const usualUs = LOOKUP_US.min + chooser.quantile(delay, cause, ordinal) * (LOOKUP_US.max - LOOKUP_US.min);
    const begunUs = kernel.nowUs;

    const answer = (isFailing: boolean): void => {
      const addresses = isFailing ? [] : this.addressesOf(host, isOwn);
      const problem = isFailing ? "EAI_AGAIN" : addresses.length === 0 ? "ENOTFOUND" : null;
      if (kernel.isTracing) kernel.trace("name.lookup", asker.id, { host, addresses, problem });
      callback(problem, addresses);
    };
    const ask = (): void => {
      const isFailing = luck > 0 && luck >= 1 - this.failingShare();
      const isOver = kernel.nowUs - begunUs >= GIVE_UP_US;
      if (isFailing && isOver) answer(true);
      else if (isFailing) kernel.schedule(kernel.nowUs + ASK_AGAIN_US, 0, asker.lane, cause, ask);
      else {
        const takesUs = isPlain(host) ? 0 : Math.round(usualUs) + (isOwn ? 0 : this.extraUs());
        kernel.schedule(kernel.nowUs + takesUs, 0, asker.lane, cause, () => answer(false));
      }
    };
    ask();
  }

  private failingShare(): number {
    return Math.max(0, ...[...this.impairments.values()].map(({ fails = 0 }) => fails));
  }

  private extraUs(): number {
    return Math.max(0, ...[...this.impairments.values()].map(({ extraUs = 0 }) => extraUs));
  }

  /** @param isFresh whether to ignore outdated records */
  addressesOf(host: string, isFresh = false): readonly string[] {
    if (isLocal(host)) return [LOOPBACK];
    if (ADDRESS.test(host)) return [host];
    const name = host === EVERY_MACHINE && !this.places.knows(host) ? ANYWHERE : host;
    const outdated = new Set([...this.impairments.values()].map((each) => each.outdated));
    const machines = this.groups.get(name) ?? machinesAt(this.places, [name]);
    // Host names are case-insensitive.
    if (machines.length === 0 && host !== host.toLowerCase())
      return this.addressesOf(host.toLowerCase(), isFresh);
    return machines.map((machine) => {
      const former = !isFresh && outdated.has(machine) ? this.former.get(machine) : undefined;
      return former ?? this.addressOf(machine);
    });
  }

  /** Computes an address from the machine's own number, so that adding a machine changes no other address. */
  private settle(endpoint: Endpoint, moves: number): void {
    let number = endpoint.lane & 0xffff;
    const address = (): string => `10.${moves}.${number >> 8}.${number & 0xff}`;
    while (this.byAddress.has(address())) number = (number + 1) & 0xffff;
    this.byAddress.set(address(), endpoint);
    this.addresses.set(endpoint.id, address());
    this.assigned.add(address());
  }

  private sitesOf({ id }: Endpoint) {
    return memoized(this.sites, id, () => ({
      delay: site(`name/${id}/delay`),
      failure: site(`name/${id}/failure`),
    }));
  }
}

/** Whether the host needs no look-up. */
function isPlain(host: string): boolean {
  return isLocal(host) || ADDRESS.test(host);
}

function isLocal(host: string): boolean {
  return host.toLowerCase() === "localhost";
}
