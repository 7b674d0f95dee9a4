import { abd } from "../../src/policies/abd.ts";
import { createRpc } from "../../src/wire/transport/rpc.ts";
import { plant } from "./plant.ts";

/**
 * What is still on its way of operations that are over is stored when it arrives, whatever has been
 * forgotten.
 */
export const heedsWhatIsOver = plant(abd, {
  parts: { createRpc: (options) => Object.assign(createRpc(options), { ignoreUpTo() {} }) },
});
