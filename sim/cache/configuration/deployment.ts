/** Reads the `config` and `cache` fields, which scripts, scenarios and studies all support. */
import { messageOf } from "../../../src/base/errors.ts";
import { DEFAULT_REPLICATION } from "../../../src/replication/membership/placement.ts";
import { DEFAULT_CLOCK_DRIFT_PPM } from "../../../src/storage/ttl/ttl-clock.ts";
import {
  ConfigurationError,
  type ConfigurationFields,
} from "../../engine/plan/scenario/scenario-configuration.ts";
import { type DeployedOptions, mergeOptions, readCacheOptions } from "./deployed-options.ts";
import { readServerConfig } from "./server-config.ts";

export interface Deployment {
  /** The cache options, without those that have no meaning in a simulation. */
  readonly options: DeployedOptions;
  /** The fields of a scenario's `cluster` that the options decide. */
  readonly cluster: Pick<DeployedOptions, "replication" | "durability" | "ttlMode"> & {
    readonly machines?: number | string[] | undefined;
    readonly zones?: Record<string, string[]> | undefined;
  };
  readonly clockDriftPpm: number | undefined;
  readonly notes: readonly string[];
}

/**
 * @param folder the base for relative paths
 * @throws ConfigurationError
 */
export function readDeployment({ cache, config }: ConfigurationFields, folder: string): Deployment {
  const server = config === undefined ? undefined : inField("config", () => readServerConfig(config, folder));
  const own = inField("cache", () => readCacheOptions(cache ?? {}));
  const options = mergeOptions(server?.options ?? {}, own.options);
  const ignored = [...new Set([...(server?.ignored ?? []), ...own.ignored])];
  const hasAddresses = own.options.members === undefined || own.ignored.includes("listen");
  const { ttlMode, replication, clockDriftPpm = DEFAULT_CLOCK_DRIFT_PPM } = options;
  return {
    options,
    cluster: {
      ...inField("cache", () => (hasAddresses ? joinedMachines(options) : namedMachines(options))),
      ...(replication !== undefined && { replication }),
      durability: options.durability ?? (options.folder === undefined ? server && "memory" : "journal"),
      ttlMode,
    },
    clockDriftPpm: ttlMode === "relative" ? clockDriftPpm : undefined,
    notes:
      ignored.length === 0 ? [] : [`these options are not simulated, and are ignored: ${ignored.join(", ")}`],
  };
}

/** Runs `read`, and rethrows any error as a `ConfigurationError` for this field. */
export function inField<Result>(field: keyof ConfigurationFields, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    throw new ConfigurationError(field, messageOf(error).replace(/^--config /, ""));
  }
}

/**
 * Derives the cluster size from `joinCluster` options. A single address implies no size, since it may be a
 * DNS name for many nodes.
 */
function joinedMachines({ members = [], expect, replication = 0 }: DeployedOptions): Deployment["cluster"] {
  const listed = typeof members === "string" ? members.split(",").length : [members].flat().length;
  if (expect === undefined && listed < 2)
    return replication > DEFAULT_REPLICATION ? { machines: replication } : {};
  const founders = expect ?? listed;
  return {
    machines: Math.max(founders, listed),
    ...(founders < DEFAULT_REPLICATION && { replication: founders }),
  };
}

/**
 * Derives machines from named members. Names determine key placement, so they are kept if they are valid
 * machine names.
 */
function namedMachines({ members }: DeployedOptions): Deployment["cluster"] {
  const listed = typeof members === "object" && "members" in members ? members.members : members;
  if (!Array.isArray(listed) || listed.some((each) => typeof (each?.id ?? each) !== "string"))
    throw new RangeError("members: expected a list of nodes, each its name or { id, zone }");
  const nodes: { id: string; zone?: string | null }[] = listed.map((each) =>
    typeof each === "string" ? { id: each } : each,
  );
  const keepsNames = nodes.every(({ id }) => /^[A-Za-z\d][\w.-]{0,49}$/.test(id));
  const machines = nodes.map(({ id }, index) => (keepsNames ? id : `n${index + 1}`));
  const zones = [...new Set(nodes.flatMap(({ zone }) => zone ?? []))].map(
    (zone) => [zone, machines.filter((_, index) => nodes[index]?.zone === zone)] as const,
  );
  return { machines, ...(zones.length > 0 && { zones: Object.fromEntries(zones) }) };
}

/** Formats a policy and its options in the syntax of `--policy`. */
export function policyText(name: string, options: DeployedOptions["policyOptions"] = {}): string {
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  return given.length === 0 ? name : `${name}(${given.map((each) => each.join("=")).join()})`;
}
