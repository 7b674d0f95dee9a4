import { createSystemClock } from "@phyxius/clock";
import type { Disk } from "../storage/wal/disk.ts";
import { DEFAULT_REPLICATION } from "../replication/membership/placement.ts";
import { describe, requireOptions } from "../base/names.ts";
import { invalid, requireDurability, resolveOptions } from "../node/resolve-options.ts";
import { resolveParameters } from "../base/policy-parameters.ts";
import { paxos } from "../policies/paxos.ts";
import { type CacheSetup, completeOptions, SETUP_OPTIONS } from "../node/setup.ts";
import type { Secret } from "./authentication.ts";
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
  /** The old secret, while `secret` is being rotated. The node connects to peers that know either one. */
  readonly previousSecret?: string | undefined;
  /**
   * TLS between nodes, with a certificate that each shows to the others. A function is called for each new connection: return another
   * object from it to renew the certificate.
   */
  readonly tls?: TlsIdentity | (() => TlsIdentity) | undefined;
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
  /** Receives the address at which this node listens for others, before it has joined them. */
  readonly onListening?: ((endpoint: Endpoint) => void) | undefined;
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
  previousSecret: true,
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
  onListening: true,
  signal: true,
  sockets: true,
} satisfies Record<OwnOption, true>);

const REMOVE_AFTER_MS = 300_000;
/** How many connections to the peer port may be open before their callers have proved that they know the secret. */
export const PENDING_PEERS_MAX = 64;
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
  const { secret, previousSecret, tls, removeAfterMs, onProblem, onListening, signal, sockets, ...setup } =
    others;
  requireText("name", name);
  requireText("zone", zone);
  requireText("cluster", cluster);
  requireWhole("removeAfterMs", removeAfterMs, TIME_MS_MAX);
  requireFunction("onProblem", onProblem);
  requireFunction("onListening", onListening);
  const report = onProblem ?? (({ message }: Problem) => warn(message));
  const secrets = readSecrets(secret, previousSecret);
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
  const givenPolicy = nameOfPolicy(policy.name, cache.policyOptions, policy.parameters);
  const knownPolicy = withFirstName(givenPolicy);
  return {
    sockets: peerSocketsOf({ tls, proxy, sockets, onListening }, members, report),
    clock: setup.clock ?? createSystemClock(),
    random: setup.random ?? drawUnguessable,
    cluster: cluster ?? "cache",
    nameAt: (port) => name ?? `${machineName()}:${port}`,
    zone: zone ?? null,
    secret: secrets,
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
    onProblem: report,
    signal,
  };
}

function peerSocketsOf(
  {
    tls,
    proxy,
    sockets: given,
    onListening,
  }: Pick<ClusterOptions, "tls" | "proxy" | "sockets" | "onListening">,
  members: readonly Endpoint[],
  report: (problem: Problem) => void,
): Sockets {
  const sockets =
    given ??
    createNodeSockets({
      tls,
      // Nodes call each other by address, also those that they have found by a name.
      peerNames: members.map(({ host }) => host),
      proxy: proxy === undefined ? undefined : readEndpoint("proxy", proxy, {}),
      onHandshakeFailure: (message) => report({ code: "no-greeting", address: null, message }),
    });
  return {
    resolve: (host) => sockets.resolve(host),
    connect: (endpoint) => sockets.connect(endpoint),
    listen(endpoint, accept) {
      const listening = sockets.listen(endpoint, accept, () => PENDING_PEERS_MAX);
      // The caller handles a failure. It gets the original promise, because it must be ready before the first connection.
      if (onListening !== undefined)
        listening.then((listener) => onListening(listener.endpoint)).catch(() => {});
      return listening;
    },
  };
}

function readSecrets(current: string | undefined, previous: string | undefined): Secret {
  requireText("secret", current);
  requireText("previousSecret", previous);
  if (previous === undefined) return current ?? "";
  if (current === undefined)
    throw invalid("secret", "nothing", "the new secret, because previousSecret is set");
  return { current, previous };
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

function requireFunction(option: string, value: unknown): void {
  if (value !== undefined && typeof value !== "function")
    throw invalid(option, describe(value), "a function");
}

function requireWhole(option: string, value: unknown, max: number): void {
  if (value === undefined || (Number.isInteger(value) && Number(value) >= 1 && Number(value) <= max)) return;
  throw invalid(option, describe(value), `a whole number from 1 to ${max}`);
}
