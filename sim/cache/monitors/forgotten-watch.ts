import { ask, type ClusterView, standingOf } from "./cluster-view.ts";

/**
 * A replica has agreed to notify a node when the value of its near copy changes. It may forget that only if the node notices.
 * Otherwise the copy is served for as long as the replica answers, but nobody finds out before the value changes.
 */
export function forgottenWatch({ nodes }: ClusterView, key: string): string | null {
  for (const node of nodes.values()) {
    const { id, backing, clock, isUp } = node;
    const copy = isUp && backing !== null ? ask(node, ({ nearCopyOf }) => nearCopyOf?.(key)) : null;
    if (backing === null || copy === null || copy.untilMs <= clock.now().monoMs) continue;
    const replicas = ask(node, ({ members }) => members?.().ownersOf(key));
    // The only replica asks nobody when it makes a copy, so what others have agreed to was for an earlier one.
    if (replicas?.length === 1 && replicas[0] === id && ask(node, ({ heldOf }) => heldOf?.(key)) !== null)
      continue;
    const epoch = ask(node, ({ standing }) => standing?.().epoch);
    for (const [name, reported] of backing.reliedOn(key)) {
      const replica = nodes.get(name);
      if (replica?.isUp !== true) continue;
      const there = standingOf(replica);
      // Whoever has other replicas from now on gives up all copies.
      if (there === null || there.isChanging || there.epoch !== epoch) continue;
      const watch = ask(replica, ({ watchOf }) => watchOf?.(id, key));
      if (watch === null || watch.isWatched) continue;
      const hasHeardAll =
        watch.life === reported.life &&
        watch.channel === reported.channel &&
        watch.sequence === reported.sequence;
      if (hasHeardAll)
        return `${name} would not tell ${id} if "${key}" changed, of which that has a near copy`;
    }
  }
  return null;
}
