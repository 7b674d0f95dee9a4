/**
 * Decides from a node's links whether an operator may stop the next node. If two running members cannot
 * connect to each other, the cluster depends on the members between them. Only authenticated peers are
 * consulted, so a stranger cannot affect the result.
 */
import { majorityOf } from "../replication/membership/placement.ts";
import type { NodeIncarnation, Notice } from "./notice.ts";
import type { MemberChangesOptions } from "./member-changes.ts";

/**
 * Peers notice at slightly different times that a member has stopped or returned, so a missing link is
 * tolerated this long.
 */
const SETTLE_MS = 3000;

export class LinkWatch {
  private readonly options: MemberChangesOptions;
  private readonly startedMs: number;
  /** Since when this node has lacked a link to a running member, or null if it lacks none. */
  private missingSinceMs: number | null = null;

  constructor(options: MemberChangesOptions) {
    this.options = options;
    this.startedMs = options.clock.now().monoMs;
  }

  /** Call this in each maintenance step. Returns the `links` field of this node's notice. */
  step(): Pick<Notice, "links"> {
    const { clock, neighbours } = this.options;
    if (this.findUnlinked() === undefined) this.missingSinceMs = null;
    else this.missingSinceMs ??= clock.now().monoMs;
    return { links: [...neighbours.linked()].map(([name, { life }]) => ({ name, life })) };
  }

  whyNotReady(): string | null {
    const { clock, isBestEffort } = this.options;
    const { present, absent, needed } = this.countMembers();
    if (!isBestEffort && present.length + 1 < needed)
      return `the node needs ${needed - 1} of ${present.length + absent.length} other nodes, and has no connection to ${absent.join(", ")}`;
    const { monoMs } = clock.now();
    const sinceMs = this.missingSinceMs ?? monoMs;
    // Report a missing link only after `SETTLE_MS`, unless this node has just started. Then report it at
    // once, because in a rolling restart the operator stops the next node as soon as this one is ready.
    const isSettled = monoMs - sinceMs >= SETTLE_MS || sinceMs - this.startedMs < SETTLE_MS;
    const unlinked = isSettled ? this.findUnlinked() : undefined;
    if (unlinked === undefined) return null;
    return (
      `the node cannot connect to "${unlinked}", although other members can, so stopping one of them could stop the cluster. ` +
      "Check the logs of both nodes, their secrets and certificates, and the network between them"
    );
  }

  /** Splits the other members by whether this node is linked to them. */
  private countMembers(): { present: string[]; absent: string[]; needed: number } {
    const { self, cache, neighbours } = this.options;
    const { members } = cache.members();
    const others = members.flatMap(({ id }) => (id === self.name ? [] : [id]));
    return {
      present: others.filter((name) => neighbours.isLinked(name)),
      absent: others.filter((name) => !neighbours.isLinked(name)),
      needed: majorityOf(members.length),
    };
  }

  /**
   * Finds a member that started before this node, is linked to a majority, and is not linked to this node.
   * This node then reports itself as not ready. Only the later of the two nodes does so, which halts a
   * rolling restart at the most recently changed node and lets the older node keep its clients.
   */
  private findUnlinked(): string | undefined {
    const { self, neighbours } = this.options;
    const { present, absent, needed } = this.countMembers();
    const reported = present.flatMap((name) => neighbours.lastOf(name)?.links ?? []);
    return absent.find((name) => {
      const reports = reported.filter((link) => link.name === name && hasStartedBefore(link, self));
      return reports.length > 0 && reports.length + 1 >= needed;
    });
  }
}

function hasStartedBefore(a: NodeIncarnation, b: NodeIncarnation): boolean {
  return a.life === b.life ? a.name < b.name : a.life < b.life;
}
