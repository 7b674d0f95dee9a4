/**
 * Keeps a group readable while too many of its disks are full.
 *
 * Writes commit in order, so a write that cannot be stored blocks the rest of its term. But an election needs
 * the disks too, and a leader that stepped down might have no successor. So the leader abandons its
 * uncommitted writes, and goes on serving committed records. It steps down once a quorum has stored the
 * number of the next term. The next leader rejects new values before it appends them.
 */
import { type CacheError, IndeterminateError, UnavailableError } from "../../base/errors.ts";
import { keyText } from "../../base/key-names.ts";
import { countDisk } from "../../base/observe/counting.ts";
import { isDeletion } from "../../base/records/record-bytes.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { type Command, hasSession, isWrite, type Result } from "./commands.ts";
import { type GroupKit, isQuorum, isReachable, Round, type RoundReply } from "./round.ts";
import { startOf } from "./terms.ts";

/**
 * The minimum duration of a term that began on full disks, unless a deletion needs a new term. In units of
 * `deadlineMs`.
 */
const FULL_TERM_MIN = 10;

export function isDiskFull({ state }: PolicyKit): boolean {
  return state.deref().stats.disk?.problem === "full";
}

/** Whether full disks leave no quorum that can store a value, going by the last response of each follower. */
export function lacksDiskSpace({ kit, fullDisks, replicas }: GroupKit): boolean {
  if (!kit.isDurable || (fullDisks.size === 0 && !isDiskFull(kit))) return false;
  return !isQuorum(replicas, (node) =>
    node === kit.self ? !isDiskFull(kit) : !fullDisks.has(node) && isReachable(kit, node),
  );
}

/**
 * The earliest time at which a new election may help. If the leader was elected while disks were full,
 * another election right away would not.
 */
export function electionHelpsAfterMs(group: GroupKit, electedMs: number): number {
  return lacksDiskSpace(group) ? electedMs + FULL_TERM_MIN * group.kit.timing.deadlineMs : -Infinity;
}

export function storesValue(command: Command): boolean {
  return !(command.parts ?? [command]).every(isDeletion);
}

/**
 * Counts the rejection here, because the command never reaches the write-ahead log, which counts all other
 * rejections.
 */
export function rejectForFullDisks(kit: PolicyKit, done: (result: Result) => void): void {
  if (isDiskFull(kit)) kit.state.swap((state) => countDisk(state, "refused"));
  done({ outcome: "disk-full", record: null, counter: 0 });
}

/**
 * The error for the outcome `disk-full`. It may be indeterminate, because the leader cannot tell whether a
 * resent duplicate of the command was stored.
 */
export function diskFullError(command: Command): CacheError {
  const problem = `too many replicas of ${keyText(command.key)} have a full disk; free some space there`;
  return hasSession(command)
    ? new IndeterminateError(`${problem}. Some may have kept the write`, null)
    : new UnavailableError(problem);
}

interface ReadOnlyLeader {
  readonly term: number;
  /**
   * Whether a new election may restore writes. False if the disks were already full when this term recently
   * began, since the next term would fare no better.
   */
  readonly mayElectionHelp: () => boolean;
  readonly onResponse: (from: string, response: RoundReply) => void;
  /**
   * Transfers the leadership.
   * @param successor a replica that has stored the next term, possibly this one
   */
  readonly handOver: (successor: string) => void;
}

export class ReadOnlyTerm {
  private readonly group: GroupKit;
  private readonly leader: ReadOnlyLeader;
  private readonly postponed: ((result: Result) => void)[] = [];
  private round: Round | null = null;
  /** Whether replicas with a full disk should also persist the next term, using their reserved disk space. */
  private usesReserve = false;
  private triedMs = -Infinity;

  constructor(group: GroupKit, leader: ReadOnlyLeader) {
    this.group = group;
    this.leader = leader;
  }

  /** Asks all replicas to store the next term, until a quorum has. */
  prepareElection(usesReserve: boolean = this.leader.mayElectionHelp()): void {
    if (this.round !== null && (this.usesReserve || !usesReserve)) return;
    const { group, leader } = this;
    this.close();
    this.usesReserve = usesReserve;
    const body = { term: leader.term, next: usesReserve ? "always" : "with-space" };
    const round: Round = new Round(group, { kind: "recover", key: group.key, body }, (from, response) => {
      leader.onResponse(from, response);
      if (round === this.round && round.hasQuorum)
        leader.handOver(this.successorAmong([...round.acks.keys()]));
    });
    this.round = round;
    round.send();
    this.storeNextTerm(round);
  }

  /**
   * Holds a command that needs a write. If the term ends soon, its node resends it to the next leader.
   * Otherwise it fails.
   */
  postpone(command: Command, done: (result: Result) => void): void {
    this.postponed.push(done);
    const deletes = isWrite(command) && !storesValue(command);
    this.prepareElection(deletes || this.leader.mayElectionHelp());
  }

  tick(nowMs: number): void {
    const { round, postponed } = this;
    const { retryMs, deadlineMs } = this.group.kit.timing;
    if (round === null) return;
    if (nowMs >= round.began.monoMs + deadlineMs / 2)
      for (const done of postponed.splice(0)) rejectForFullDisks(this.group.kit, done);
    round.tick(nowMs);
    if (nowMs >= this.triedMs + retryMs) this.storeNextTerm(round);
  }

  close(): void {
    this.round?.close();
    this.round = null;
  }

  private storeNextTerm(round: Round): void {
    const { kit } = this.group;
    this.triedMs = kit.clock.now().monoMs;
    if (this.usesReserve || !isDiskFull(kit))
      kit.keepPromise(startOf(this.leader.term + 1), () => round.addOwnAck());
  }

  /**
   * Chooses the next leader. It prefers a replica with disk space, and then this node, which knows whose
   * disks are full.
   */
  private successorAmong(nodes: readonly string[]): string {
    const { kit, fullDisks } = this.group;
    const ordered = nodes.includes(kit.self) ? [kit.self, ...nodes] : nodes;
    return (
      ordered.find((node) => (node === kit.self ? !isDiskFull(kit) : !fullDisks.has(node))) ??
      (ordered[0] as string)
    );
  }
}
