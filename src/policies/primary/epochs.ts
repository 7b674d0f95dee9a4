/**
 * A primary orders a key's writes by epoch, then by sequence number. Both are packed into the version's
 * counter, epoch first.
 *
 * Each epoch belongs to one replica: the replica of rank r among N uses only epochs congruent to r modulo N.
 * So two replicas that take over at once never lead in the same epoch. Two incarnations of one replica may,
 * but their versions differ in the incarnation.
 */

/**
 * The number of sequence numbers per epoch. If a key is written more often, the counter overflows into the
 * next epoch.
 */
const SEQUENCES = 4_294_967_296;

export function epochOf(counter: number): number {
  return Math.floor(counter / SEQUENCES);
}

/** Returns the counter just before the epoch's first write. */
export function counterAt(epoch: number): number {
  return epoch * SEQUENCES;
}

/** The first epoch above `above` that belongs to the replica with this rank. */
export function nextEpoch(above: number, rank: number, replicas: number): number {
  const epoch = above - (above % replicas) + rank;
  return epoch > above ? epoch : epoch + replicas;
}
