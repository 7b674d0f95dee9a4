/**
 * Ordered delivery on top of a policy's one-way messages, with sequence numbers and cumulative
 * acknowledgements. A session begins with a handshake, in which the receiver chooses a token. A restarted
 * receiver does not know the token, so it neither repeats nor continues the session.
 */
import type { TimerHandle } from "@phyxius/clock";
import type { DataRequest, Json, PolicyRequest } from "../base/messages.ts";
import { isObject } from "./policy-bodies.ts";
import type { PolicyMessage, PolicyMessages } from "./policy-messages.ts";
import type { PolicyTimers } from "./policy-timers.ts";

/** A one-way connection. The peer's `answer` gets a prefix of its messages, in order and once each. */
export interface PolicySession {
  /** Sends a message, and repeats it until it has arrived. Does nothing after the session has ended. */
  send(message: PolicyMessage): void;
  /** Stops sending. Messages that are on their way may still arrive. */
  close(): void;
}

export interface PolicySessions {
  /**
   * Opens a session, and closes the previous one to that node. No message of an earlier session is delivered
   * after one of a later session.
   *
   * @param onBroken called once if a message finds the peer restarted, or 100,000 are unacknowledged
   */
  open(to: string, onBroken: () => void): PolicySession;
}

interface SessionHost {
  readonly messages: Pick<PolicyMessages, "send">;
  readonly timers: Pick<PolicyTimers, "every">;
  readonly rpc: { readonly incarnation: number };
  readonly retryMs: number;
  readonly random: () => number;
}

/** The sender's incarnation, and the number of the session within it. */
type SessionId = readonly [incarnation: number, count: number];
/** The handshake has the sequence number 0. An acknowledgement without a token rejects the session. */
type Header = readonly [id: SessionId, token: string | null, sequence: number];
type Envelope = { readonly $session: Header; readonly body: Json };

interface Incoming {
  readonly id: SessionId;
  readonly token: string;
  readonly buffered: Map<number, PolicyRequest>;
  delivered: number;
}

const OPEN = "session-open";
const ACKNOWLEDGE = "session-ack";
/** The most messages in flight, which also bounds the receiver's buffer. */
const WINDOW = 256;
const BACKLOG_MAX = 100_000;

export function isOfSession(request: DataRequest): boolean {
  return request.type === "policy" && isObject(request.body) && Array.isArray(request.body["$session"]);
}

export class NodeSessions implements PolicySessions {
  private readonly host: SessionHost;
  private outgoing: Map<string, Sender> | undefined;
  private incoming: Map<string, Incoming> | undefined;
  private opened = 0;

  constructor(host: SessionHost) {
    this.host = host;
  }

  open(to: string, onBroken: () => void): PolicySession {
    const sender = new Sender(this.host, to, [this.host.rpc.incarnation, ++this.opened], onBroken);
    this.outgoing?.get(to)?.close();
    (this.outgoing ??= new Map()).set(to, sender);
    sender.start();
    return sender;
  }

  /** Handles a request for which `isOfSession` holds, and delivers the messages that are now in order. */
  receive(
    from: string,
    request: PolicyRequest,
    deliver: (from: string, request: PolicyRequest) => unknown,
  ): void {
    const { $session: header, body } = request.body as Envelope;
    if (request.kind === ACKNOWLEDGE) return this.outgoing?.get(from)?.onAcknowledged(header);
    const { messages, rpc, random } = this.host;
    const [id, token, sequence] = header;
    const acknowledge = ($session: Header): void =>
      messages.send(from, { kind: ACKNOWLEDGE, body: { $session } });
    let session = this.incoming?.get(from);
    if (sequence === 0 && (session === undefined || compareIds(id, session.id) > 0)) {
      // The token has a random part, because a node without a disk may repeat an incarnation number.
      session = {
        id,
        token: `${rpc.incarnation}.${Math.floor(random() * 0x1_0000_0000)}`,
        buffered: new Map(),
        delivered: 0,
      };
      (this.incoming ??= new Map()).set(from, session);
    }
    if (
      session === undefined ||
      compareIds(id, session.id) !== 0 ||
      (sequence > 0 && token !== session.token)
    )
      return acknowledge([id, null, 0]);
    if (sequence > session.delivered) session.buffered.set(sequence, { ...request, body });
    for (let next; (next = session.buffered.get(session.delivered + 1)) !== undefined;) {
      session.buffered.delete(++session.delivered);
      deliver(from, next);
    }
    acknowledge([id, session.token, session.delivered]);
  }
}

class Sender implements PolicySession {
  private readonly host: SessionHost;
  private readonly to: string;
  private readonly id: SessionId;
  private readonly onBroken: () => void;
  /** The unacknowledged messages, by sequence number. */
  private readonly backlog = new Map<number, PolicyMessage>();
  private token: string | null = null;
  private acknowledged = 0;
  private sent = 0;
  private window = 0;
  private timer: TimerHandle | null = null;
  private isClosed = false;

  constructor(host: SessionHost, to: string, id: SessionId, onBroken: () => void) {
    this.host = host;
    this.to = to;
    this.id = id;
    this.onBroken = onBroken;
  }

  start(): void {
    this.restartTimer();
    this.retry();
  }

  send(message: PolicyMessage): void {
    if (this.isClosed) return;
    if (this.backlog.size >= BACKLOG_MAX) return this.fail();
    // Copy the message, because the caller may change it before it is transmitted.
    const copy = {
      ...message,
      body: JSON.parse(JSON.stringify(message.body ?? null)) as Json,
      records: message.records?.slice(),
    };
    this.backlog.set(this.acknowledged + this.backlog.size + 1, copy);
    if (this.timer === null) this.restartTimer();
    this.fillWindow();
  }

  close(): void {
    this.isClosed = true;
    this.backlog.clear();
    this.timer?.cancel();
  }

  onAcknowledged([id, token, sequence]: Header): void {
    if (this.isClosed || compareIds(id, this.id) !== 0) return;
    if (token === null || (this.token === null && sequence > 0)) return this.fail();
    if (this.token !== null && (token !== this.token || sequence <= this.acknowledged)) return;
    this.token = token;
    while (this.acknowledged < sequence) this.backlog.delete(++this.acknowledged);
    this.sent = Math.max(this.sent, sequence);
    this.window = WINDOW;
    this.restartTimer();
    this.fillWindow();
  }

  private restartTimer(): void {
    this.timer?.cancel();
    const isIdle = this.token !== null && this.backlog.size === 0;
    this.timer = isIdle ? null : this.host.timers.every(this.host.retryMs, () => this.retry());
  }

  /** Repeats only the oldest message, because the peer may be down. Its acknowledgement brings the others. */
  private retry(): void {
    if (this.token === null) return this.transmit({ kind: OPEN }, 0);
    this.sent = this.acknowledged;
    this.window = 1;
    this.fillWindow();
  }

  private fillWindow(): void {
    while (this.sent < this.acknowledged + Math.min(this.window, this.backlog.size)) {
      const sequence = ++this.sent;
      this.transmit(this.backlog.get(sequence) as PolicyMessage, sequence);
    }
  }

  private transmit(message: PolicyMessage, sequence: number): void {
    const body: Envelope = { $session: [this.id, this.token, sequence], body: message.body ?? null };
    this.host.messages.send(this.to, { ...message, body });
  }

  private fail(): void {
    this.close();
    this.onBroken();
  }
}

function compareIds(a: SessionId, b: SessionId): number {
  return a[0] - b[0] || a[1] - b[1];
}
