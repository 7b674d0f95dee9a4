import { z } from "zod";
import { factorRange } from "../quantities/quantity.ts";
import { defineFault } from "./define-fault.ts";
import { delayFactor } from "./fault-kind.ts";

export const slowOrigin = defineFault({
  kind: "slow-origin",
  summary:
    "The origin takes longer for every query, including those that it has begun. Causes: a backup, a bad query plan, a cold buffer pool.",
  effect: "slow",
  scope: "origin",
  destroys: "nothing",
  real: false,
  specShape: { factor: factorRange.prefault("2..10").describe("How many times longer a query takes.") },
  fields: { factor: delayFactor },
  draw: ({ factor }, { draw }) => ({
    factor: Math.round(1000 * draw.between("factor", factor.min, factor.max)) / 1000,
  }),
  start: (world, fault) => world.origin?.impose(fault, fault.factor),
});

const queries = z.enum(["fail", "hang"]);

export const originOutage = defineFault({
  kind: "origin-outage",
  summary:
    "The origin serves no queries, and keeps its data. Causes: a restart or a failover of the database, a migration that locks a table.",
  effect: "error",
  scope: "origin",
  destroys: "nothing",
  real: false,
  specShape: {
    queries: queries
      .default("fail")
      .describe("fail: open and new queries fail at once. hang: they wait until the outage ends."),
  },
  fields: { queries: queries.optional() },
  draw: (spec) => ({ queries: spec.queries }),
  start: (world, fault) => world.origin?.impose(fault, fault.queries === "hang" ? Infinity : "down"),
});
