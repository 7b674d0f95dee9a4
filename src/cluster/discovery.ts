import type { Clock } from "@phyxius/clock";
import { type Configuration, firstConfiguration } from "../base/configuration.ts";
import type { PolicyParameters } from "../base/policy-parameters.ts";
import { type Called } from "./calls.ts";
import { nameOfEndpoint } from "./endpoints.ts";
import { createFounding, type Surroundings } from "./bootstrap.ts";
import type { Neighbours } from "./neighbours.ts";
import type { NodeIncarnation, Notice, Terms } from "./notice.ts";
import type { Problem } from "./problems.ts";
import type { Steps } from "./steps.ts";
import { createWelcome, differenceOf, otherOptions } from "./compatibility.ts";

/** How long a node keeps to itself that it waits; and how often it says so afterwards. */
export const PATIENCE_MS = { first: 4000, again: 30_000 };

export interface SeekingOptions {
  readonly clock: Clock;
  readonly self: NodeIncarnation;
  readonly zone: string | null;
  readonly terms: Terms;
  /** Those that the policy has when none are given. */
  readonly usualParameters: PolicyParameters;
  /** How many must be there to begin. */
  readonly expected: number;
  /** A node that is down may come back with what it knew. */
  readonly hasJournal: boolean;
  readonly neighbours: Neighbours;
  readonly onProblem: (problem: Problem) => void;
  /** Ends the search. */
  readonly signal?: AbortSignal | undefined;
}

/** The cluster that was found, or begun. */
export interface Discovery {
  readonly configuration: Configuration;
  readonly founders: readonly NodeIncarnation[];
  /** Whether it is this node that begins it, and notifies the other founders. */
  readonly isFirst: boolean;
}

/**
 * Looks for a cluster until there is one.
 * @throws ProblemError when this node will not be let in, or the reason of the signal
 */
export function seekCluster(options: SeekingOptions, steps: Steps): Promise<Discovery> {
  const seek = createSeeking(options);
  return new Promise((resolve, reject) => {
    steps.take(() => {
      try {
        const discovery = seek();
        if (discovery === null) return;
        steps.take(() => {});
        resolve(discovery);
      } catch (error) {
        reject(error);
      }
    });
  });
}

/** Takes the next step each time that it is called. */
function createSeeking(options: SeekingOptions): () => Discovery | null {
  const { clock, self, zone, terms, expected, hasJournal, neighbours, onProblem } = options;
  const { mesh } = neighbours;
  const founding = createFounding(self, expected);
  const requireWelcome = createWelcome(clock, mesh);
  const startedMs = clock.now().monoMs;
  let reportedMs = startedMs + PATIENCE_MS.first - PATIENCE_MS.again;

  /** Why this node may not begin a cluster: somebody may belong to one. */
  function whyNotAlone(called: Called, givenMet: ReadonlySet<string>): string | null {
    const { address, outcome, given } = called;
    switch (outcome.status) {
      case "open":
        return address === "" ? "names are being looked up" : `${address} is being called`;
      case "self":
        return null;
      case "node":
        return mesh.isLinked(outcome.node) ? null : `${address} is being called`;
      case "refused":
        // With a journal, whoever is down still knows to which cluster it belongs.
        return hasJournal && given !== null && !givenMet.has(given)
          ? `nobody listens at ${address} yet`
          : null;
      case "silent":
        // Whoever takes an address out of the DNS says that no node is there.
        return called.isWithdrawn ? null : outcome.why;
      case "turned-away":
        return outcome.why;
    }
  }

  function surroundings(): Surroundings {
    const linked = neighbours.linked();
    const calls = mesh.calls();
    const givenMet = new Set(
      calls.flatMap(({ outcome, given }) =>
        given !== null && (outcome.status === "node" || outcome.status === "self") ? [given] : [],
      ),
    );
    const open = calls.flatMap((called) => whyNotAlone(called, givenMet) ?? []);
    const withdrawn = new Set(calls.flatMap(({ address, isWithdrawn }) => (isWithdrawn ? [address] : [])));
    /** Whoever is out of the DNS counts as gone, and so does its offer. */
    const givenUp = new Set<string>();
    for (const { name, isLinked, isGone, endpoint } of mesh.peers()) {
      if (isLinked || isGone) continue;
      if (withdrawn.has(nameOfEndpoint(endpoint))) givenUp.add(name);
      else open.push(`"${name}" was connected earlier but no longer responds`);
    }
    for (const [name, { notice }] of linked) {
      const difference = notice === null ? null : differenceOf(terms, notice.terms, options.usualParameters);
      if (difference !== null) open.push(`"${name}" ${difference}`);
    }
    return {
      linked,
      open,
      isOver: (incarnation) => givenUp.has(incarnation.name) || neighbours.isOver(incarnation),
    };
  }

  function reportWaiting(nowMs: number, { linked, open }: Surroundings): void {
    if (nowMs - reportedMs < PATIENCE_MS.again) return;
    reportedMs = nowMs;
    const there = [self.name, ...linked.keys()].sort().join(", ");
    const reasons = [...new Set(open)];
    const missing = expected - linked.size - 1;
    if (missing > 0) {
      const down = mesh
        .calls()
        .flatMap(({ address, outcome }) => (outcome.status === "refused" ? [address] : []));
      if (down.length > 0) reasons.push(`nobody listens at ${down.join(", ")}`);
      const isAlone = mesh.calls().every(({ outcome }) => outcome.status === "self");
      if (isAlone) reasons.push("the option members lists only this node");
      reasons.push(
        `a new cluster needs ${expected} members; to start with fewer, give each node the option expect: ${linked.size + 1}`,
      );
    }
    const message = `this node is waiting for its cluster (nodes found: ${there}): ${reasons.join("; ")}`;
    onProblem({ code: "waiting", address: null, message });
  }

  return () => {
    options.signal?.throwIfAborted();
    const around = surroundings();
    const { monoMs } = clock.now();
    for (const [name, { notice }] of around.linked) {
      if (notice === null || notice.configuration === null) continue;
      const difference = differenceOf(terms, notice.terms, options.usualParameters);
      if (difference === null) {
        return { configuration: notice.configuration, founders: founding.foundersOf(notice), isFirst: false };
      }
      throw otherOptions(name, difference);
    }
    requireWelcome();
    const founders = founding.step(monoMs, around);
    if (founders !== null) {
      const members = founders.map(({ name: id }) => {
        return { id, zone: id === self.name ? zone : (around.linked.get(id)?.notice?.zone ?? null) };
      });
      return { configuration: firstConfiguration(members), founders, isFirst: true };
    }
    neighbours.say(noticeWhileSeeking(terms, zone, founding));
    reportWaiting(monoMs, around);
    return null;
  };
}

function noticeWhileSeeking(
  terms: Terms,
  zone: string | null,
  { offer, accepted }: Pick<Notice, "offer" | "accepted">,
): Omit<Notice, "order" | "addresses"> {
  return {
    stage: "seeking",
    zone,
    offer,
    accepted,
    configuration: null,
    founders: [],
    hasCaughtUp: false,
    terms,
    gone: [],
    taken: [],
  };
}
