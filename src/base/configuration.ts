/**
 * Who belongs to the cluster. A configuration is decided once per epoch and never changes; a change of members is
 * two new epochs: one in which the old members and the new ones decide together, then one of the new alone. See
 * `docs/decisions/0013-membership.md`.
 */
import { InvalidArgumentError } from "./errors.ts";
import { describe, requireOptions } from "./names.ts";

export interface Member {
  readonly id: string;
  /** The room or data centre that it fails with; null when that is not known. */
  readonly zone: string | null;
}

export interface Configuration {
  /** Counted from 1. A flush skips some. */
  readonly epoch: number;
  /** In the order of their ids. */
  readonly members: readonly Member[];
  /** While a change is under way: the members before it. */
  readonly previous: readonly Member[] | null;
}

/** A change of members. What goes and what comes may go and come at once: that replaces a node. */
export interface MemberChange {
  /** Nodes that the transport knows and that are no members, or members, with the zone in which they are by now. */
  readonly add?: readonly (string | Member)[] | undefined;
  /** Members that are up: each is notified when it may stop. */
  readonly drain?: readonly string[] | undefined;
  /** Members that are gone for good. */
  readonly remove?: readonly string[] | undefined;
}

export function firstConfiguration(members: readonly Member[]): Configuration {
  return { epoch: 1, members: sorted(members), previous: null };
}

/** The first half of a change: the old members and the new ones decide together. */
export function jointOf({ epoch, members }: Configuration, next: readonly Member[]): Configuration {
  return { epoch: epoch + 1, members: sorted(next), previous: members };
}

/** The second half: the new members alone. It depends on nothing else, so there are no two of one epoch. */
export function finalOf({ epoch, members }: Configuration): Configuration {
  return { epoch: epoch + 1, members, previous: null };
}

/**
 * A flush is a change to the same members that takes so many epochs in place of two. The number is odd, so no series of other changes
 * looks like one flush. It is part of messages and logs: see `docs/decisions/0032-flush.md`.
 */
export const FLUSH_EPOCHS = 1001;

/** The first half of a flush. */
export function flushOf({ epoch, members }: Configuration): Configuration {
  return { epoch: epoch + FLUSH_EPOCHS - 1, members, previous: members };
}

/** The epochs of all changes that began after the one configuration, up to the other one. */
export function epochsBetween(from: Configuration, to: Configuration): number {
  return to.epoch + (to.previous === null ? 0 : 1) - from.epoch - (from.previous === null ? 0 : 1);
}

/** A lower bound on the number of membership changes and flushes between two configurations. */
export function changesBetween(from: Configuration, to: Configuration): number {
  const epochs = epochsBetween(from, to);
  return Math.floor(epochs / FLUSH_EPOCHS) + Math.floor((epochs % FLUSH_EPOCHS) / 2);
}

/** Whether `next` is the first half of the change or flush that follows these members, who were alone in that epoch. */
export function beginsAfter({ epoch, members }: Configuration, next: Configuration): boolean {
  if (next.previous === null || !haveSameMembers(next.previous, members)) return false;
  return (
    next.epoch === epoch + 1 ||
    (next.epoch === epoch + FLUSH_EPOCHS - 1 && haveSameMembers(next.members, members))
  );
}

/** Every node that has a part in it, each once. */
export function nodesOf({ members, previous }: Configuration): readonly string[] {
  const ids = members.map(({ id }) => id);
  const gone = (previous ?? []).map(({ id }) => id).filter((id) => !ids.includes(id));
  return [...ids, ...gone];
}

export function includes(members: readonly Member[] | null, node: string): boolean {
  return members !== null && members.some(({ id }) => id === node);
}

export function haveSameMembers(a: readonly Member[], b: readonly Member[]): boolean {
  return (
    a.length === b.length &&
    a.every(({ id, zone }, place) => id === b[place]?.id && zone === (b[place]?.zone ?? null))
  );
}

/**
 * The members after a change.
 * @param known every node that the transport reaches, and this one
 * @throws InvalidArgumentError when it cannot be made
 */
export function membersAfter(
  { members }: Configuration,
  change: MemberChange,
  known: readonly string[],
  replication: number,
): readonly Member[] {
  requireOptions("", change, ["add", "drain", "remove"]);
  const { add = [], drain = [], remove = [] } = change ?? {};
  for (const nodes of [add, drain, remove]) {
    if (!Array.isArray(nodes)) throw refused(`expected lists of nodes, got ${describe(nodes)}`);
  }
  const comers = add.map((node) =>
    memberOf(node, (wrong) => refused(`the zone ${describe(wrong)} is no text`)),
  );
  const goers = [...drain, ...remove];
  for (const { id, zone } of comers) {
    if (!known.includes(id))
      throw refused(`"${id}" is not a node of the transport: let it know the node first`);
    // A name alone says nothing about the zone.
    const isSame = (member: Member): boolean =>
      member.id === id && (member.zone === zone || add.includes(id));
    if (members.some(isSame)) throw refused(`"${id}" is a member already`);
  }
  for (const id of goers) if (!includes(members, id)) throw refused(`"${id}" is not a member`);
  const named = [...comers.map(({ id }) => id), ...goers];
  if (named.length === 0) throw refused("it names no node: say whom to add, drain or remove");
  if (new Set(named).size < named.length) throw refused("it names a node twice");
  const stays = ({ id }: Member): boolean => !goers.includes(id) && !includes(comers, id);
  const next = sorted([...members.filter(stays), ...comers]);
  if (next.length < replication) {
    throw refused(
      `it leaves ${next.length} members for ${replication} copies of each key: add others at once`,
    );
  }
  return next;
}

/** A member as a program names it. @param refusal makes the error for a zone that is no text */
export function memberOf(member: string | Member, refusal: (zone: unknown, id: string) => Error): Member {
  if (typeof member === "string") return { id: member, zone: null };
  const { id } = member;
  const zone = member.zone ?? null;
  if (zone === null || typeof zone === "string") return { id, zone };
  throw refusal(zone, id);
}

function sorted(members: readonly Member[]): readonly Member[] {
  return [...members].sort((a, b) => (a.id < b.id ? -1 : 1));
}

function refused(why: string): InvalidArgumentError {
  return new InvalidArgumentError("invalid-members", `the change of members cannot be made: ${why}`);
}

/** Whom to ask about a key, and who of them count together. */
export interface Owners {
  /** Each once; the best first, while no change of members is under way. */
  readonly nodes: readonly string[];
  /**
   * Places in `nodes`. A decision needs enough of every group: of the key's replicas or, during a change of members,
   * of its old ones and of its new ones. All groups are of the same size, N.
   */
  readonly groups: readonly (readonly number[])[];
}

/** Null if the node keeps all keys. */
export type KeptKeys = (
  self: string,
  from: Configuration,
  to: Configuration,
) => ((key: string) => boolean) | null;
