import { abd } from "../../src/policies/abd.ts";
import { createRpc } from "../../src/wire/transport/rpc.ts";
import { plant } from "./plant.ts";

const FRAMES_MAX = 24;

/**
 * Frames stay in a queue until their peer is heard from. While one queue is full, no write leaves the node,
 * for any peer.
 */
export const fullQueueBlocksWrites = plant(abd, {
  parts: {
    createRpc(options) {
      const { transport, codec } = options;
      const queued = new Map<string, number>();
      const isFull = (): boolean => [...queued.values()].some((count) => count >= FRAMES_MAX);
      return createRpc({
        ...options,
        transport: {
          self: transport.self,
          peers: transport.peers,
          onReset: (callback) => transport.onReset(callback),
          onFrame(receive) {
            transport.onFrame((from, frame) => {
              queued.delete(from);
              receive(from, frame);
            });
          },
          send(to, frame) {
            if (isFull() && codec.decode(frame).type === "store") return;
            queued.set(to, (queued.get(to) ?? 0) + 1);
            transport.send(to, frame);
          },
        },
      });
    },
  },
});
