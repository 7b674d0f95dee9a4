import type { NetworkPort } from "../../engine/world/machines/machine-env.ts";

type Port = Pick<NetworkPort, "send" | "onFrame">;
type Listener = (peer: string, frame: Uint8Array) => void;

/** Wraps a network so that the listener sees each frame just before it is sent. */
export function tapSent<Network extends Port>(network: Network, listener: Listener): Network {
  const send: Port["send"] = (to, frame) => {
    listener(to, frame);
    network.send(to, frame);
  };
  return { ...network, send };
}

/** Wraps a network so that the listener sees each arriving frame just before the node does. */
export function tapReceived<Network extends Port>(network: Network, listener: Listener): Network {
  const onFrame: Port["onFrame"] = (receive) =>
    network.onFrame((from, frame) => {
      listener(from, frame);
      receive(from, frame);
    });
  return { ...network, onFrame };
}
