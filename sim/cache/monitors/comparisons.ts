import { compareMaybeVersions, formatVersion } from "../../../src/base/version.ts";
import { ask, type ClusterView, type SeenNode, standingOf } from "./cluster-view.ts";

/**
 * Monitors the anti-entropy comparisons of one incarnation of a node. After a comparison, the node must hold
 * everything that the peer held at its start. Otherwise repair takes extra rounds, or the difference is never
 * noticed.
 */
export interface ComparisonWatch {
  /**
   * Call this when a comparison with the peer starts. Call the returned function when it ends, to get a
   * violation or null.
   */
  began(peer: string): (isNamed: boolean) => string | null;
  /**
   * Like `began`, but for a transfer of all of the peer's records. A membership change assigns other keys to
   * the node, so a transfer that spans such a change is checked only if it then requests everything again
   * (`goesOn`).
   */
  beganToTakeOver(peer: string, goesOn?: boolean): () => string | null;
  dropped(key: string): void;
}

export function createComparisonWatch(view: ClusterView, self: SeenNode): ComparisonWatch {
  /** For each peer, the keys dropped since the last comparison with it began. */
  const droppedSince = new Map<string, Set<string>>();
  /** For each full transfer in progress, the keys dropped since it began. */
  const droppedMeanwhile = new Set<Set<string>>();

  /** Returns the epoch that both nodes are in, or null if their epochs differ. */
  function commonEpoch(other: SeenNode): number | null {
    const [own, others] = [self, other].map(standingOf);
    return own && others && own.epoch === others.epoch ? own.epoch : null;
  }

  function isChanging(other: SeenNode): boolean {
    return [self, other].some((node) => standingOf(node)?.isChanging === true);
  }

  /** Finds a record that the peer held before and still holds, but that this node lacks. */
  function lacking(other: SeenNode, before: Held, dropped: ReadonlySet<string>, isNamed: boolean) {
    const [own, present] = [heldBy(self), heldBy(other)];
    if (own === null || present === null) return null;
    const isShared = (key: string): boolean => {
      const vote = ask(self, ({ voteOn }) => voteOn?.(key)) ?? ask(other, ({ voteOn }) => voteOn?.(key));
      return vote !== null && [self.id, other.id].every((replica) => vote.owners.nodes.includes(replica));
    };
    const orderOf = (key: string): number =>
      compareMaybeVersions(own.get(key)?.version ?? null, before.get(key)?.version ?? null);
    // Skip the check if this node has newer records than the peer. The peer's response also lists those keys,
    // so it may reach its size limit before it gets to the records that this node lacks.
    if (!isNamed && [...own.keys()].some((key) => orderOf(key) > 0 && isShared(key))) return null;
    const missed = [...before.values()].find(
      (record) =>
        orderOf(record.key) < 0 &&
        compareMaybeVersions(present.get(record.key)?.version ?? null, record.version) === 0 &&
        !dropped.has(record.key) &&
        isShared(record.key),
    );
    return missed === undefined ? null : { missed, held: own.get(missed.key) };
  }

  /** @param done describes the finished action in the violation message */
  function watch(peer: string, dropped: ReadonlySet<string>, done: string) {
    const other = view.nodes.get(peer);
    const before = other === undefined ? null : heldBy(other);
    const epoch = other === undefined ? null : commonEpoch(other);
    return (isNamed: boolean): string | null => {
      if (other === undefined || before === null || epoch === null) return null;
      if (view.nodes.get(peer) !== other || commonEpoch(other) !== epoch) return null;
      const lack = lacking(other, before, dropped, isNamed);
      if (lack === null) return null;
      const { missed, held } = lack;
      const kept = held === undefined ? "nothing" : formatVersion(held.version);
      return `${self.id} has ${done} ${peer}, and has ${kept} of "${missed.key}" in place of ${formatVersion(missed.version)}`;
    };
  }

  return {
    dropped(key) {
      for (const keys of droppedSince.values()) keys.add(key);
      for (const keys of droppedMeanwhile) keys.add(key);
    },
    began(peer) {
      const dropped = new Set<string>();
      droppedSince.set(peer, dropped);
      const other = view.nodes.get(peer);
      if (other === undefined || isChanging(other)) return () => null;
      const done = watch(peer, dropped, "compared what it holds with");
      return (isNamed) => (isChanging(other) ? null : done(isNamed));
    },
    beganToTakeOver(peer, goesOn = false) {
      const epoch = standingOf(self)?.epoch;
      const dropped = new Set<string>();
      droppedMeanwhile.add(dropped);
      const done = watch(peer, dropped, "taken over everything from");
      return () => {
        droppedMeanwhile.delete(dropped);
        if (!goesOn && standingOf(self)?.epoch !== epoch) {
          return `${self.id} counts on what ${peer} has given it before members changed`;
        }
        return done(true);
      };
    },
  };
}

type Held = NonNullable<ReturnType<typeof heldBy>>;

function heldBy(node: SeenNode) {
  return ask(node, ({ held }) => held?.());
}
