import type { ListenAddress, SocketAddress } from "./port.ts";
import { covers } from "./ports.ts";

/** Something that a machine tried to reach, and that did not exist at any time of the run. */
export type DeadEnd =
  | { readonly kind: "unknown-host"; readonly from: string; readonly host: string }
  | {
      readonly kind: "closed-port";
      readonly from: string;
      readonly machine: string;
      readonly to: SocketAddress;
      /** The addresses on which the target machine did listen. */
      readonly listening: readonly ListenAddress[];
    };

/** The maximum number of dead ends kept, since a program may scan ports or generate host names. */
const KEPT_MAX = 100;

/**
 * Records failed DNS lookups and refused connections, to distinguish a wrong setting from a machine that was
 * only down for a while.
 */
export class DeadEnds {
  private readonly hosts = new Map<string, DeadEnd>();
  private readonly refusals = new Map<string, { from: string; machine: string; to: SocketAddress }>();
  private readonly listeners = new Map<string, Map<string, ListenAddress>>();

  unknownHost(from: string, host: string): void {
    if (this.hosts.size < KEPT_MAX) this.hosts.set(`${from} ${host}`, { kind: "unknown-host", from, host });
  }

  refused(from: string, machine: string, to: SocketAddress): void {
    if (this.refusals.size < KEPT_MAX)
      this.refusals.set(`${from} ${machine} ${to.port}`, { from, machine, to });
  }

  listened(machine: string, at: ListenAddress): void {
    const known = this.listeners.get(machine) ?? new Map<string, ListenAddress>();
    this.listeners.set(machine, known.set(`${at.address} ${at.port}`, at));
  }

  listeningOn(machine: string): readonly ListenAddress[] {
    return [...(this.listeners.get(machine)?.values() ?? [])];
  }

  all(): readonly DeadEnd[] {
    const ports = [...this.refusals.values()].flatMap(({ from, machine, to }): DeadEnd[] => {
      const listening = this.listeningOn(machine);
      const wasOpen = listening.some((at) => at.port === to.port && covers(at, to.address));
      return wasOpen ? [] : [{ kind: "closed-port", from, machine, to, listening }];
    });
    return [...this.hosts.values(), ...ports];
  }
}
