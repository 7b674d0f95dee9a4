/**
 * Reports the hosts and ports that a run's programs failed to reach. Usually a setting is wrong or a machine
 * is missing.
 */
import type { Unreachable } from "../../engine/contract/invariant.ts";
import type { DeadEnd, DeadEnds } from "../../engine/world/sockets/dead-ends.ts";
import type { ListenAddress } from "../../engine/world/sockets/port.ts";
import { isAnyAddress } from "../../engine/world/sockets/ports.ts";
import type { ServiceMachine } from "./service-machines.ts";

const NAMED_MAX = 5;
/** The longest name that DNS allows. */
const HOST_LENGTH_MAX = 253;

/** Describes the failed connections, by service rather than by machine, and without duplicates. */
export function unreachableIn(
  deadEnds: DeadEnds,
  machines: readonly ServiceMachine[],
): readonly Unreachable[] {
  const serviceOf = (machine: string): string =>
    machines.find(({ name }) => name === machine)?.service ?? machine;

  function describe(end: DeadEnd): Unreachable[] {
    const from = serviceOf(end.from);
    if (end.kind === "unknown-host") {
      const host = JSON.stringify(end.host.slice(0, HOST_LENGTH_MAX));
      return [
        { kind: "unknown-host", text: `${from} tried to reach the host ${host}, which no machine has` },
      ];
    }
    const { machine, to, listening } = end;
    if (end.from === machine) {
      const text = `${from} tried to reach port ${to.port} of its own machine, where nothing listens`;
      return [{ kind: "closed-port", text }];
    }
    const service = serviceOf(machine);
    if (listening.length > 0) {
      const places = listening.slice(0, NAMED_MAX).map(placeOf).join(", ");
      return [
        {
          kind: "closed-port",
          text: `${from} tried to reach ${service}:${to.port}, but ${service} listens on ${places}`,
        },
      ];
    }
    // Do not report this if another instance listens, since a standby may listen only after it takes over.
    const isServed = machines.some(
      (other) => other.service === service && deadEnds.listeningOn(other.name).length > 0,
    );
    return isServed
      ? []
      : [{ kind: "never-listened", text: `${service} never listened on port ${to.port} or any other` }];
  }

  const described = deadEnds.all().flatMap(describe);
  const distinct = new Map(described.map((each) => [each.text, each]));
  const rank = ({ kind }: Unreachable): number => (kind === "never-listened" ? 0 : 1);
  return [...distinct.values()].sort((a, b) => rank(a) - rank(b)).slice(0, NAMED_MAX);
}

function placeOf({ address, port }: ListenAddress): string {
  return isAnyAddress(address) ? `port ${port}` : `port ${port} of ${address} only`;
}
