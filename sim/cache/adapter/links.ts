/** Connects the cache's nodes with the production mesh code, over simulated sockets. */
import { Mesh } from "../../../src/cluster/mesh.ts";
import { WIRE_FORMATS, WIRE_VERSION } from "../../../src/wire/codec.ts";
import type { MachineEnv, NetworkPort } from "../../engine/world/machines/machine-env.ts";
import { FRAME_BYTES_MAX } from "./cache-frames.ts";
import { createSimulatedSockets } from "./sockets.ts";

const PORT = 7400;

/** Creates the node's network port. Every node knows the other machines' names from the start. */
export function createLinks(machine: MachineEnv): NetworkPort {
  const { incarnation, clock } = machine;
  const { self, peers } = machine.network;
  const sockets = createSimulatedSockets(machine.sockets);
  let receive: (from: string, frame: Uint8Array) => void = () => {};
  let notifyReset: (peer: string) => void = () => {};

  const mesh = new Mesh(
    {
      sockets,
      clock,
      random: () => machine.random(),
      secret: "simulated",
      self: {
        cluster: "simulated",
        name: self,
        life: incarnation,
        address: { host: null, port: PORT },
        wire: [WIRE_FORMATS[0]?.version ?? WIRE_VERSION, WIRE_VERSION],
      },
      given: peers.map((host) => ({ host, port: PORT })),
      frameBytesMax: FRAME_BYTES_MAX,
      clockSkewMsMax: Infinity,
    },
    {
      onMessage: (from, message) => receive(from, message),
      onNotice() {},
      onLinked() {},
      onUnlinked() {},
      onGone: (node) => notifyReset(node),
      onProblem() {},
      onCalls() {},
    },
  );
  void sockets.listen({ host: "0.0.0.0", port: PORT }, (connection) => mesh.accept(connection));

  return {
    self,
    peers,
    send: (to, frame) => mesh.send(to, frame),
    onFrame(callback) {
      receive = callback;
    },
    onReset(callback) {
      notifyReset = callback;
    },
  };
}
