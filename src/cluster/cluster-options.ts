import { createSystemClock } from "@phyxius/clock";
import type { Disk } from "../storage/wal/disk.ts";
import { DEFAULT_REPLICATION } from "../replication/membership/placement.ts";
import { describe, requireOptions } from "../base/names.ts";
import { invalid, requireDurability, resolveOptions } from "../node/resolve-options.ts";
import { resolveParameters } from "../base/policy-parameters.ts";
import { paxos } from "../policies/paxos.ts";
import { type CacheSetup, completeOptions, SETUP_OPTIONS } from "../node/setup.ts";
import { isLoopback, readEndpoint } from "./endpoints.ts";
import { drawUnguessable, machineName, warn } from "./machine.ts";
import type { MemberOptions } from "./member.ts";
import { createNodeSockets, type TlsIdentity } from "./node-sockets.ts";
import { withFirstName } from "../policies/index.ts";
import { nameOfPolicy } from "./policy-name.ts";
import type { Problem } from "./problems.ts";
import type { Endpoint, Sockets } from "./sockets.ts";

/** What the cluster decides. */
const DECIDED = ["transport", "start", "incarnation", "durability"] as const;

/** The options of the cache, and how its node finds the others. */
export interface ClusterOptions extends Omit<CacheSetup, "members" | (typeof DECIDED)[number]> {
  /** The port at which this node listens for others, or `address:port`; port 0 takes any that is free. */
  readonly listen: number | string;
  /**
   * Where others may be: an address, several, or a name that stands for several, which is looked up again and again. This
   * node may be among them. Without it the node begins a cluster alone.
   */
  readonly members?: string | readonly string[] | undefined;
  /** Only nodes that know it belong to the cluster. Without one a node listens on loopback only. */
  readonly secret?: string | undefined;
  /** TLS between nodes, with a certificate that each shows to the others. */
  readonly tls?: TlsIdentity | undefined;
  /**
   * How many nodes begin the cluster together when it is first started. By default as many as `members` lists, up to three;
   * three where it is one address or name; one without `members`.
   */
  readonly expect?: number | undefined;
  /** This node's own name, the same after a restart. By default that of the machine, with the port. */
  readonly name?: string | undefined;
  /** The room or data centre that it fails with: copies of a key are kept apart. */
  readonly zone?: string | undefined;
  /** Tells clusters apart that know the same secret; `cache` by default. */
  readonly cluster?: string | undefined;
  /** Where others reach this node, if that is not the address from which it calls them: `host` or `host:port`. */
  readonly advertise?: string | undefined;
  /**
   * A SOCKS5 proxy through which this node calls the others, as `host:port`. It also looks up their names. Name each
   * node's `advertise` as the proxy knows it.
   */
  readonly proxy?: string | undefined;
  /** A folder for this node alone, in which it keeps a journal. Without it, it keeps everything in memory. */
  readonly folder?: string | undefined;
  /** After so long without a sign of a member it is removed, if there are more members than copies; 5 minutes by default. */
  readonly removeAfterMs?: number | undefined;
  /** Notified of what keeps this node apart from others. By default that becomes a warning of the process. */
  readonly onProblem?: ((problem: Problem) => void) | undefined;
  /** Ends the start: the node leaves again what it has joined, and `joinCluster` rejects with the reason. Later it does nothing. */
  readonly signal?: AbortSignal | undefined;
  /** Connections; those of the machine by default. */
  readonly sockets?: Sockets | undefined;
}

type OwnOption = Exclude<keyof ClusterOptions, keyof CacheSetup> | "members";

const OWN = Object.keys({
  listen: true,
  members: true,
  secret: true,
  tls: true,
  expect: true,
  name: true,
  zone: true,
  cluster: true,
  advertise: true,
  proxy: true,
  folder: true,
  removeAfterMs: true,
  onProblem: true,
  signal: true,
  sockets: true,
} satisfies Record<OwnOption, true>);

const REMOVE_AFTER_MS = 300_000;
const COUNT_MAX = 1000;
const TIME_MS_MAX = 2_147_483_647;

/** Wall clocks that are further apart than what the cache was configured to expect, and this, are reported. */
const CLOCKS_APART_MS = 1000;

/**
 * @param ownDisk made for the option `folder`
 * @throws InvalidArgumentError
 */
export function readClusterOptions(options: ClusterOptions, ownDisk: Disk | null): MemberOptions {
  if (options === undefined) throw invalid("listen", "nothing", "a port, such as 7400");
  const ofCache = SETUP_OPTIONS.filter((name) => !(DECIDED as readonly string[]).includes(name));
  requireOptions("", options, [...OWN, ...ofCache]);
  const {
    listen: wanted,
    members: listed,
    expect,
    name,
    zone,
    cluster,
    advertise,
    proxy,
    folder: _,
    ...others
  } = options;
  const { secret, tls, removeAfterMs, onProblem, signal, sockets, ...setup } = others;
  requireText("secret", secret);
  requireText("name", name);
  requireText("zone", zone);
  requireText("cluster", cluster);
  requireWhole("removeAfterMs", removeAfterMs, TIME_MS_MAX);
  if (onProblem !== undefined && typeof onProblem !== "function") {
    throw invalid("onProblem", describe(onProblem), "a function");
  }
  if (signal !== undefined && !(signal instanceof AbortSignal)) {
    throw invalid("signal", describe(signal), "an AbortSignal");
  }
  const listen = readEndpoint("listen", wanted, { host: secret === undefined ? "127.0.0.1" : "0.0.0.0" });
  const members = readMembers(listed, listen.port);
  requireSecret(secret, listen, members);
  const expected = readExpected(expect, listed, members);
  const disk = ownDisk ?? setup.disk;
  const { transport, ...completed } = completeOptions({
    ...setup,
    policy: setup.policy ?? paxos,
    ...(disk !== undefined && { disk, durability: "journal" }),
  });
  requireDurability({ ...completed, transport });
  const { clock: _clock, ...cache } = completed;
  const { policy = paxos, replication = Math.min(DEFAULT_REPLICATION, expected) } = cache;
  requireWhole("replication", replication, expected);
  if (!policy.hasFixedOwners) {
    throw invalid("policy", policy.name, "a policy that supports membership changes, such as paxos");
  }
  // Before anybody is called: others would begin a cluster with a node that cannot run.
  const peers = Array.from({ length: replication - 1 }, (_peer, index) => String(index));
  const { parameters } = resolveOptions({ ...completed, replication, transport: { ...transport, peers } });
  // Nodes call each other by address, also those that they have found by a name.
  const peerNames = members.map(({ host }) => host);
  const givenPolicy = nameOfPolicy(policy.name, cache.policyOptions, policy.parameters);
  const knownPolicy = withFirstName(givenPolicy);
  return {
    sockets:
      sockets ??
      createNodeSockets({
        tls,
        peerNames,
        proxy: proxy === undefined ? undefined : readEndpoint("proxy", proxy, {}),
      }),
    clock: setup.clock ?? createSystemClock(),
    random: setup.random ?? drawUnguessable,
    cluster: cluster ?? "cache",
    nameAt: (port) => name ?? `${machineName()}:${port}`,
    zone: zone ?? null,
    secret: secret ?? "",
    listen,
    advertise: advertise === undefined ? null : readEndpoint("advertise", advertise, { port: listen.port }),
    members,
    expected,
    terms: {
      policy: knownPolicy,
      ...(givenPolicy !== knownPolicy && { givenPolicy }),
      replication,
      ttlMode: cache.ttlMode ?? "absolute",
      eviction: cache.eviction ?? "refuse",
    },
    isBestEffort: policy.handover?.(replication, parameters).isBestEffort === true,
    usualParameters: resolveParameters(policy, replication),
    removeAfterMs: removeAfterMs ?? REMOVE_AFTER_MS,
    clockSkewMsMax: CLOCKS_APART_MS + (cache.clockSkewMs ?? 0),
    cache,
    onProblem: onProblem ?? (({ message }) => warn(message)),
    signal,
  };
}

function readMembers(members: ClusterOptions["members"], port: number): readonly Endpoint[] {
  if (members === undefined) return [];
  const listed = typeof members === "string" ? members.split(",") : members;
  if (!Array.isArray(listed)) throw invalid("members", describe(members), "an address, or a list of them");
  return listed.map((member: unknown) => readEndpoint("members", member, port === 0 ? {} : { port }));
}

function readExpected(expect: unknown, members: unknown, { length }: readonly Endpoint[]): number {
  requireWhole("expect", expect, COUNT_MAX);
  if (typeof expect === "number") return expect;
  if (members === undefined) return 1;
  if (length === 0) throw invalid("members", "an empty list", "one address or several");
  return length === 1 ? DEFAULT_REPLICATION : Math.min(DEFAULT_REPLICATION, length);
}

/** Whoever reaches a node without a secret could read and change everything. */
function requireSecret(secret: string | undefined, listen: Endpoint, members: readonly Endpoint[]): void {
  if (secret !== undefined) return;
  const way = "to use other addresses, set the option secret to the same value on all nodes";
  if (!isLoopback(listen.host)) {
    throw invalid("listen", listen.host, `a loopback address, such as 127.0.0.1: ${way}`);
  }
  const distant = members.find(({ host }) => /^[\d.]+$|:/.test(host) && !isLoopback(host));
  if (distant !== undefined) throw invalid("members", distant.host, `loopback addresses: ${way}`);
}

function requireText(option: string, value: unknown): void {
  if (value === undefined || (typeof value === "string" && value !== "")) return;
  throw invalid(option, value === "" ? "an empty one" : describe(value), "a text");
}

function requireWhole(option: string, value: unknown, max: number): void {
  if (value === undefined || (Number.isInteger(value) && Number(value) >= 1 && Number(value) <= max)) return;
  throw invalid(option, describe(value), `a whole number from 1 to ${max}`);
}
