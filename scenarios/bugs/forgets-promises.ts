import { createPromises } from "../../src/policies/paxos/promises.ts";
import { paxos } from "../../src/policies/paxos.ts";
import { plant, withPaxosParts } from "./plant.ts";

/** A replica promises, and does not remember it. */
export const forgetsPromises = plant(
  paxos,
  withPaxosParts({ createPromises: (store) => ({ ...createPromises(store), make() {} }) }),
);
