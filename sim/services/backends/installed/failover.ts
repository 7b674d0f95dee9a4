/**
 * Simulates a managed service's failover from a primary to its replica. The primary sends heartbeats. A
 * replica that receives none for a while is promoted, and the service's host name then resolves to it. The
 * old primary accepts writes until it gets a heartbeat from the new one, and those writes are lost.
 */
import type * as dgram from "node:dgram";
import type { ProgramInstance } from "../../nodejs/program-instance.ts";
import type { BackendRun } from "../backend-machine.ts";
import type { Gateway, NetworkAndClock } from "./gateway.ts";
import type { Replication } from "./installed-server.ts";
import type { ServerProcess } from "./server-process.ts";
import type { ServerConnection } from "./connection.ts";

const PORT = 694;
/** The replica is promoted after missing this many heartbeats. */
const HEARTBEATS = 4;

/** A service's primary and replica machines, and which of them is currently the primary. */
export interface Pair {
  readonly service: string;
  readonly machines: readonly string[];
  primary: string;
}

export interface Member {
  readonly instance: ProgramInstance;
  readonly surroundings: NetworkAndClock;
  readonly process: ServerProcess;
  readonly gateway: Gateway;
}

/** Runs the heartbeat and failover logic on one of the two machines, until that machine stops. */
export function watchPrimary(run: BackendRun, pair: Pair, replication: Replication, member: Member): void {
  const { instance, surroundings, process, gateway } = member;
  const self = instance.machine.id;
  const other = pair.machines.find((machine) => machine !== self) as string;
  const { stdout } = instance.builtIn("process") as NodeJS.Process;
  const socket = (instance.builtIn("dgram") as typeof dgram).createSocket("udp4");
  let isPrimary = pair.primary === self;
  let missed = 0;

  function command<T>(work: (connection: ServerConnection) => T): T | null {
    gateway.step();
    if (process.exitCode !== null || !process.isReady) return null;
    const connection = process.connect();
    const result = work(connection);
    connection.close();
    gateway.step();
    return result;
  }

  function beat(): void {
    if (!isPrimary && ++missed > HEARTBEATS && command((each) => replication.promote(each)) === true) {
      isPrimary = true;
      pair.primary = self;
      run.names().group(pair.service, [self]);
      stdout.write(`failover: ${self} is now the primary\n`);
    }
    if (isPrimary) socket.send("heartbeat", PORT, run.names().addressOf(other));
    surroundings.at(surroundings.now().monoMs + replication.failoverMs / HEARTBEATS, beat);
  }

  socket.on("error", () => {});
  socket.on("message", () => {
    missed = 0;
    if (!isPrimary || pair.primary === self || command((each) => replication.demote(each, other)) === null)
      return;
    isPrimary = false;
    stdout.write(`failover: ${self} is now a replica of ${other}\n`);
  });
  socket.bind(PORT, beat);
  run.names().group(pair.service, [pair.primary]);
}
