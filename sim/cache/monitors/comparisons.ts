import { compareMaybeVersions, formatVersion } from "../../../src/base/version.ts";
import { ask, type ClusterView, type SeenNode, standingOf } from "./cluster-view.ts";

/**
 * Follows one incarnation of a node while it compares what it holds with others. When it is done, it has all that the other one held when
 * it began. Otherwise that takes more rounds than it needs, or nobody ever notices that they differ.
 */
export interface ComparisonWatch {
  /** Returns what to call when the node is done, which returns what is wrong, if anything. */
  began(peer: string): (isNamed: boolean) => string | null;
  /**
   * The same where it takes over everything, which it also does while members change. What it was given before such a change does
   * not count after it, as it owns other keys then: unless it goes on, and has asked for everything again.
   */
  beganToTakeOver(peer: string, goesOn?: boolean): () => string | null;
  /** The node has dropped the key. */
  dropped(key: string): void;
}

export function createComparisonWatch(view: ClusterView, self: SeenNode): ComparisonWatch {
  /** By peer: what was dropped since the last comparison began. */
  const droppedSince = new Map<string, Set<string>>();
  /** The same for each time that a node takes over everything. */
  const droppedMeanwhile = new Set<Set<string>>();

  /** The configuration in which both are. */
  function commonEpoch(other: SeenNode): number | null {
    const [own, others] = [self, other].map(standingOf);
    return own && others && own.epoch === others.epoch ? own.epoch : null;
  }

  function isChanging(other: SeenNode): boolean {
    return [self, other].some((node) => standingOf(node)?.isChanging === true);
  }

  /** What the node lacks of what the other one held, and holds still. */
  function lacking(other: SeenNode, before: Held, dropped: ReadonlySet<string>, isNamed: boolean) {
    const [own, present] = [heldBy(self), heldBy(other)];
    if (own === null || present === null) return null;
    const isShared = (key: string): boolean => {
      const vote = ask(self, ({ voteOn }) => voteOn?.(key)) ?? ask(other, ({ voteOn }) => voteOn?.(key));
      return vote !== null && [self.id, other.id].every((replica) => vote.owners.nodes.includes(replica));
    };
    const orderOf = (key: string): number =>
      compareMaybeVersions(own.get(key)?.version ?? null, before.get(key)?.version ?? null);
    // The other one names what is newer here as well, and may not get to the rest.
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

  /** @param done what the node has done with the peer by then */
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
