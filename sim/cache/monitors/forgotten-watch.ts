import { ask, type ClusterView, standingOf } from "./cluster-view.ts";

/**
 * Checks that a replica keeps its promise to invalidate a node's near copy. The replica may forget the
 * promise only if the node can detect that. Otherwise the node keeps serving the copy, and the bug stays
 * hidden until the value changes.
 */
export function forgottenWatch({ nodes }: ClusterView, key: string): string | null {
  for (const node of nodes.values()) {
    const { id, backing, clock, isUp } = node;
    const copy = isUp && backing !== null ? ask(node, ({ nearCopyOf }) => nearCopyOf?.(key)) : null;
    if (backing === null || copy === null || copy.untilMs <= clock.now().monoMs) continue;
    const replicas = ask(node, ({ members }) => members?.().ownersOf(key));
    // Skip a node that is the key's only replica. It makes near copies without asking other nodes, so any
    // recorded promises to invalidate belong to an earlier copy.
    if (replicas?.length === 1 && replicas[0] === id && ask(node, ({ heldOf }) => heldOf?.(key)) !== null)
      continue;
    const epoch = ask(node, ({ standing }) => standing?.().epoch);
    for (const [name, reported] of backing.reliedOn(key)) {
      const replica = nodes.get(name);
      if (replica?.isUp !== true) continue;
      const there = standingOf(replica);
      // Skip a replica that is changing membership or is in another epoch, because the node drops all its
      // near copies when its replicas change.
      if (there === null || there.isChanging || there.epoch !== epoch) continue;
      const watch = ask(replica, ({ watchOf }) => watchOf?.(id, key));
      if (watch === null || watch.isWatched) continue;
      const hasReceivedAll =
        watch.life === reported.incarnation &&
        watch.channel === reported.channel &&
        watch.sequence === reported.sequence;
      if (hasReceivedAll)
        return `${name} would not tell ${id} if "${key}" changed, of which that has a near copy`;
    }
  }
  return null;
}
