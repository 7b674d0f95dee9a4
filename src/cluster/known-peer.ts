import type { Identity } from "./identity.ts";
import type { Link } from "./link.ts";
import type { Endpoint } from "./sockets.ts";

/** What is known of a node that was met, or is there. */
export interface Peer {
  readonly name: string;
  /** The one that was met last. */
  readonly life: number;
  readonly endpoint: Endpoint;
  readonly isLinked: boolean;
  /** That incarnation is over, and no other was met. */
  readonly isGone: boolean;
  /** By the monotonic clock, when there was a link last; now while there is one. */
  readonly seenMs: number;
}

export class KnownPeer {
  readonly name: string;
  life: number;
  endpoint: Endpoint;
  link: Link | null = null;
  isGone = false;
  lostMs = 0;

  constructor({ name, life }: Identity, endpoint: Endpoint) {
    this.name = name;
    this.life = life;
    this.endpoint = endpoint;
  }

  asSeenAt(nowMs: number): Peer {
    const { name, life, endpoint, link, isGone, lostMs } = this;
    return {
      name,
      life,
      endpoint,
      isLinked: link !== null,
      isGone,
      seenMs: link === null ? lostMs : nowMs,
    };
  }
}
