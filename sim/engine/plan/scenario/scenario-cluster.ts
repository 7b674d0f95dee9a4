import { z } from "zod";
import { nameSchema } from "../../contract/plan.ts";
import { whenSpecSchema } from "../../world/faults/when.ts";
import { releaseName } from "../../world/machines/release.ts";
import { countBetween, durationRange, share } from "../../world/quantities/quantity.ts";
import { nameList, namesFrom, wrongCount } from "./scenario-names.ts";
import { nonEmptyList } from "./bounded-values.ts";

export const MACHINES_MAX = 1000;
const REPLICATION_USUAL = 3;

/** Machine names are kept short because they become part of the names of clients. */
const MACHINE_NAME_MAX = 50;

const machineName = nameSchema.max(MACHINE_NAME_MAX);

const zones = z
  .union([countBetween(0, MACHINES_MAX), z.record(nameSchema, nonEmptyList(machineName, 1000))], {
    error: ({ input }) =>
      wrongCount(input, 0, MACHINES_MAX) ??
      "expected a number of zones or a mapping of their names to their machines",
  })
  .describe(
    "Failure domains, such as data centres: a number (machines are assigned to z1, z2, ... round-robin), or a map from zone to machines.",
  );

export const scenarioCluster = z
  .strictObject({
    machines: nameList("machines", machineName, 1, MACHINES_MAX).prefault(3),
    spares: nameList("spares", machineName, 0, MACHINES_MAX)
      .prefault(0)
      .describe(
        "Spare machines, which run but are not members of the cluster until a change adds them: how many, named s1, " +
          "s2, ..., or their names.",
      ),
    zones: zones.optional(),
    leader: nameSchema
      .optional()
      .describe(
        "The region, zone or machine that leads all keys at first, in policies that have leaders or primaries.",
      ),
    replication: countBetween(1, MACHINES_MAX)
      .optional()
      .describe("How many machines hold each key. Default: 3, or every machine when there are fewer."),
    release: releaseName
      .optional()
      .describe(
        "Which release of the system all machines run at first: the name of one that is given with --release. Default: " +
          "the present one.",
      ),
    durability: z
      .enum(["memory", "journal"])
      .default("memory")
      .describe(
        "Where machines keep what they store: a journal on disk survives a crash. Policies that cannot keep one " +
          "run in memory regardless.",
      ),
    transport: z
      .enum(["messages", "connections"])
      .default("messages")
      .describe(
        "How machines talk to each other: by messages that may be lost one by one, or over connections, as in " +
          "production.",
      ),
    discovery: z
      .boolean()
      .default(false)
      .describe(
        "Over connections: machines know no members when they start. They look for each other, begin the cluster together, " +
          "and join it again after a restart.",
      ),
    ttlMode: z
      .enum(["absolute", "relative"])
      .default("absolute")
      .describe(
        "Which clocks decide expiry: wall clocks, accurate within budget.clockSkew, or monotonic " +
          "clocks, whose rates are accurate within budget.clockDrift. Policies that support only wall clocks ignore this.",
      ),
  })
  .transform((input) => {
    const members = namesFrom(input.machines, "n");
    const spares = namesFrom(input.spares, "s");
    const machines = [...members, ...spares];
    return {
      machines,
      spares,
      ...(input.zones !== undefined && { zones: zonesFrom(input.zones, machines) }),
      replication: input.replication ?? Math.min(REPLICATION_USUAL, members.length),
      ...(input.leader !== undefined && { leader: input.leader }),
      durability: input.durability,
      ...(input.transport === "connections" && { transport: input.transport }),
      ...(input.discovery && { discovery: true }),
      ttlMode: input.ttlMode,
      ...(input.release !== undefined && { release: input.release }),
    };
  });

/**
 * Assigns machines to zones. If there are more zones than machines, one zone is left empty, which a later
 * check rejects.
 */
function zonesFrom(
  input: number | Record<string, string[]>,
  machines: readonly string[],
): Record<string, string[]> {
  if (typeof input !== "number") return input;
  const zoneCount = Math.min(input, machines.length + 1);
  return Object.fromEntries(
    Array.from({ length: zoneCount }, (_, zone) => [
      `z${zone + 1}`,
      machines.filter((_machine, index) => index % zoneCount === zone),
    ]),
  );
}

export const scenarioChange = z
  .strictObject({
    add: nonEmptyList(machineName, 1000).optional().describe("Spares that become members."),
    drain: nonEmptyList(machineName, 1000)
      .optional()
      .describe("Running members that leave the cluster gracefully."),
    remove: nonEmptyList(machineName, 1000)
      .optional()
      .describe("Members that are treated as dead and removed permanently."),
    at: durationRange
      .optional()
      .describe(
        "When the change starts. It also waits for the previous change to complete. Default: in the first half of the safety phase.",
      ),
    meanwhile: durationRange
      .optional()
      .describe(
        "In place of `at`: the delay after the previous change starts. A second operator makes this change, without waiting until " +
          "the previous one is complete.",
      ),
    when: whenSpecSchema.optional(),
    asks: machineName.optional().describe("The machine that the operator asks first. Default: any."),
    givesUp: z
      .strictObject({
        after: durationRange.describe("How long the operator waits."),
        share: share
          .default(1)
          .describe(
            "The share of seeds in which the operator gives up. In the others, the operator repeats the change until it is made.",
          ),
      })
      .optional()
      .describe(
        "The operator asks only once, and gives up. The system may then complete the change or drop it.",
      ),
  })
  .describe("One change of the cluster's membership, by an operator.");
