/**
 * Infers the leader from who sends requests to whom, without reading the messages. The writes that follow
 * each other closely between two replicas form an exchange, and the replica that opens the exchange is the
 * requester. There are two rules:
 *
 * 1. A replica leads if it alone keeps opening exchanges, and the others respond.
 * 2. The first leader shows how large a vote request and a heartbeat are. A candidate has won when its vote
 *    request is followed by one that is large enough for a heartbeat. So a later leader is recognized before
 *    anybody has received its first message.
 */

interface Exchange {
  readonly requester: string;
  readonly responder: string;
  readonly first: Request;
  latestUs: number;
  hasResponse: boolean;
  /**
   * How many requests still await a response. If none does, a later write of the responder is a request of
   * its own.
   */
  pendingCount: number;
}

/** A request may consist of several writes at the same time, such as a header and its body. */
interface Request {
  readonly atUs: number;
  size: number;
  writeCount: number;
  /**
   * The time of the previous request on this link, if that was a vote request. Smaller ones are skipped: they
   * may be responses.
   */
  readonly voteUs: number;
  /**
   * Whether the message went to the leader soon after one from the leader. It then counts as no vote request,
   * whatever its size.
   */
  readonly mayBeResponse: boolean;
}

/**
 * A longer pause ends an exchange. It exceeds a round trip with a disk sync, and is shorter than the interval
 * of heartbeats.
 */
const PAUSE_US = 20_000;
/**
 * How soon after its vote request a winner sends the next request. With a slow disk it takes longer, and only
 * rule 1 applies.
 */
const VICTORY_US = 40_000;
/** How long a follower may take to respond when requests are queued. */
const RESPONSE_US = 60_000;
/** How many exchanges in a row count as heartbeats, for each follower. */
const HEARTBEATS = 4;

export class LeaderInference {
  leader: string | undefined;
  private readonly replicas: readonly string[];
  /** The latest exchange of each pair of replicas, and the latest request on each link. */
  private readonly exchanges = new Map<string, Exchange>();
  private readonly requests = new Map<string, Request>();
  private readonly writtenUs = new Map<string, number>();
  private firstRequest: Request | undefined;
  /** The latest exchanges that got a response, as far back as they have the same requester. */
  private streak: Exchange[] = [];
  /** Sizes vary with the numbers in a message, so a size may be off by less than `margin`. */
  private sizes = { vote: 0, heartbeat: 0, margin: 0, writeCount: Infinity };

  constructor(replicas: readonly string[]) {
    this.replicas = replicas;
  }

  noteWrite(from: string, to: string, atUs: number, size: number): void {
    this.writtenUs.set(`${from} ${to}`, atUs);
    const pair = [from, to].sort().join();
    const last = this.exchanges.get(pair);
    const pauseUs = last?.responder === from && last.pendingCount <= 0 && this.leader ? 0 : PAUSE_US;
    const open = last !== undefined && atUs - last.latestUs <= pauseUs ? last : undefined;
    if (open !== undefined && atUs > open.latestUs) open.pendingCount += open.responder === from ? -1 : 1;
    if (open !== undefined) open.latestUs = atUs;
    if (open?.responder === from) return this.noteResponse(open);
    const first = this.noteRequest(from, to, atUs, size);
    const fresh = { first, latestUs: atUs, hasResponse: false, pendingCount: 1 };
    this.exchanges.set(pair, open ?? { requester: from, responder: to, ...fresh });
  }

  private isVote(size: number): boolean {
    return Math.abs(size - this.sizes.vote) < this.sizes.margin;
  }

  private noteRequest(from: string, to: string, atUs: number, size: number): Request {
    const last = this.requests.get(`${from} ${to}`);
    const isContinued = last?.atUs === atUs && last.writeCount < this.sizes.writeCount;
    const earlierUs = last !== undefined && last.size < this.sizes.vote ? last.voteUs : -Infinity;
    const voteUs = last?.mayBeResponse === false && this.isVote(last.size) ? last.atUs : earlierUs;
    const askedUs = this.writtenUs.get(`${to} ${from}`) ?? -Infinity;
    const mayBeResponse = to === this.leader && atUs - askedUs <= RESPONSE_US;
    const request = isContinued ? last : { atUs, size: 0, writeCount: 0, voteUs, mayBeResponse };
    request.size += size;
    request.writeCount++;
    this.requests.set(`${from} ${to}`, request);
    const isLarge = request.size > this.sizes.heartbeat - this.sizes.margin && !this.isVote(request.size);
    // Requests at the same time are old ones that have waited for a connection.
    if (isLarge && atUs > request.voteUs && atUs <= request.voteUs + VICTORY_US) {
      this.leader = from;
      this.streak = [];
    }
    return request;
  }

  private noteResponse(exchange: Exchange): void {
    const { requester, first, hasResponse } = exchange;
    exchange.hasResponse = true;
    if (hasResponse || this.isVote(first.size)) return;
    this.firstRequest ??= first;
    if (this.streak[0]?.requester !== requester) this.streak = [];
    if (this.streak.push(exchange) < HEARTBEATS * (this.replicas.length - 1)) return;
    if (this.leader === undefined) {
      // Before any fault, all other replicas must follow.
      if (new Set(this.streak.map(({ responder }) => responder)).size < this.replicas.length - 1) return;
      // A rival candidate may have ended the streak after the vote request. The first request of the run then
      // shows its size.
      const opening = (this.streak[0] as Exchange).first;
      const { size: vote, writeCount } = opening.size === first.size ? (this.firstRequest ?? first) : opening;
      this.sizes = { vote, heartbeat: first.size, margin: Math.abs(vote - first.size) / 2, writeCount };
    }
    this.leader = requester;
  }
}
