import { abd } from "../../src/policies/abd.ts";
import { createRpc } from "../../src/wire/transport/rpc.ts";
import { plant } from "./plant.ts";

/**
 * An answer to a question of the node's former incarnation is taken for one to its own question of the same
 * number.
 */
export const answersOfAFormerLife = plant(abd, {
  parts: {
    createRpc: (options) => {
      const { codec } = options;
      const rpc = createRpc({
        ...options,
        codec: {
          get epoch() {
            return codec.epoch;
          },
          get spoken() {
            return codec.spoken;
          },
          encode: (...args) => codec.encode(...args),
          decode(frame) {
            const message = codec.decode(frame);
            return "requester" in message ? { ...message, requester: rpc.incarnation } : message;
          },
        },
      });
      return rpc;
    },
  },
});
