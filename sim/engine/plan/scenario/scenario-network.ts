import { z } from "zod";
import { bandwidth, size } from "../../world/quantities/byte-quantity.ts";
import { LINK_RULES_MAX } from "../../world/network/network-settings.ts";
import { ANYWHERE } from "../../world/network/places.ts";
import { exactDuration, share } from "../../world/quantities/quantity.ts";
import type { ValuesOf } from "../../world/faults/fault-kind.ts";
import { scenarioLatency } from "./scenario-latency.ts";
import { type RegionalNetwork, scenarioRegions } from "./scenario-regions.ts";
import { textUpTo } from "./bounded-values.ts";

/** The schema of the network settings in a scenario file. */

const LOSS = "Probability that a message is lost, at any time.";
const DUPLICATE = "Probability that a message arrives twice.";
const REORDER = "Probability that a message may overtake earlier ones; otherwise a link keeps its order.";

const capacityFields = {
  corrupt: share.optional().describe("Probability that a message arrives with one to three bits flipped."),
  bandwidth: bandwidth.optional().describe("The bandwidth of a link, in each direction. Default: unlimited."),
  queue: size
    .optional()
    .describe("The size of a link's queue. Messages that arrive when it is full are dropped. Default: 64KB."),
};

const overrides = {
  latency: scenarioLatency.optional(),
  loss: share.optional().describe(LOSS),
  duplicate: share.optional().describe(DUPLICATE),
  reorder: share.optional().describe(REORDER),
  ...capacityFields,
};

const placeName = textUpTo(64);

export const scenarioNetwork = z
  .strictObject({
    latency: scenarioLatency.prefault({ kind: "lognormal", median: "2ms", p99: "20ms" }),
    loss: share.prefault(0).describe(LOSS),
    duplicate: share.prefault(0).describe(DUPLICATE),
    reorder: share.prefault(0).describe(REORDER),
    ...capacityFields,
    card: bandwidth
      .optional()
      .describe(
        "The bandwidth of each machine's network card, in each direction. All its links share it. Default: unlimited.",
      ),
    regions: scenarioRegions.optional(),
    crossZone: z
      .strictObject(overrides)
      .optional()
      .describe("Overrides for links between machines in different zones."),
    links: z
      .array(
        z.strictObject({
          from: placeName.prefault(ANYWHERE).describe('A machine, a zone, or "*" for every machine.'),
          to: placeName.prefault(ANYWHERE).describe('A machine, a zone, or "*" for every machine.'),
          ...overrides,
        }),
      )
      .max(LINK_RULES_MAX)
      .optional()
      .describe("Overrides for single links, one direction each. The last entry that matches wins."),
    messages: z
      .record(textUpTo(64), z.strictObject({ latency: scenarioLatency }))
      .optional()
      .describe("How long messages of a kind take, whatever their link: such as store, or read-reply."),
    near: z
      .strictObject({
        machines: z
          .array(placeName)
          .min(2)
          .max(1000)
          .describe("The machines from which each operation's nearby machine is chosen."),
        away: exactDuration.describe(
          "The extra delay of messages to and from the machines that are not chosen as near.",
        ),
      })
      .optional()
      .describe("For each operation, chosen anew, one of these machines is near, and the others are far."),
  })
  .transform(({ crossZone, links, ...input }): RegionalNetwork => ({
    latency: input.latency,
    loss: input.loss,
    duplicate: input.duplicate,
    reorder: input.reorder,
    ...capacityOf(input),
    ...(input.card !== undefined && { card: { bytesPerSecond: input.card } }),
    ...(input.regions !== undefined && { regions: input.regions }),
    ...(input.messages !== undefined && { messages: input.messages }),
    ...(input.near !== undefined && {
      near: { machines: input.near.machines, awayMs: input.near.away },
    }),
    ...(crossZone !== undefined && { crossZone: overridesOf(crossZone) }),
    ...(links !== undefined && {
      links: links.map(({ from, to, ...rule }) => ({ from, to, ...overridesOf(rule) })),
    }),
  }));

/** Converts link overrides to their plan form, omitting the fields that are not set. */
function overridesOf({ latency, loss, duplicate, reorder, ...rest }: ValuesOf<typeof overrides>) {
  return {
    ...(latency !== undefined && { latency }),
    ...(loss !== undefined && { loss }),
    ...(duplicate !== undefined && { duplicate }),
    ...(reorder !== undefined && { reorder }),
    ...capacityOf(rest),
  };
}

function capacityOf({
  corrupt,
  bandwidth: bytesPerSecond,
  queue: queueBytes,
}: ValuesOf<typeof capacityFields>) {
  return {
    ...(corrupt !== undefined && { corrupt }),
    ...(bytesPerSecond !== undefined && { bytesPerSecond }),
    ...(queueBytes !== undefined && { queueBytes }),
  };
}
