/**
 * One client's connection: runs its commands and sends the replies in the order of the commands.
 *
 * `turns.ts` decides when commands run, and `pipeline.ts` how many run at a time. The server stops reading
 * from a client that does not read its replies, so such a client delays only itself. `output-buffers.ts`
 * bounds the memory of those replies, and `input-buffers.ts` the memory of requests.
 */
import type { Connection, Endpoint } from "../cluster/sockets.ts";
import type { Buffers, Client, QueuedTransaction } from "./client.ts";
import { ClientOutput } from "./client-output.ts";
import { ClusterOrder } from "./cluster-order.ts";
import type { CommandWindow } from "./command-window.ts";
import { failureOf } from "./commands/failures.ts";
import type { Commands } from "./commands/index.ts";
import type { ServerHost } from "./host.ts";
import { type InputClient, UNCOUNTED_BYTES_MAX } from "./input-buffers.ts";
import { sizeOfWords, Subscriptions, WatchedKeys } from "./input-sizes.ts";
import { Pipeline, type Started } from "./pipeline.ts";
import { ProtocolError } from "./protocol/protocol-error.ts";
import { Failure, Push, type Reply, Several } from "./protocol/reply.ts";
import { ReplyWriter } from "./protocol/reply-writer.ts";
import { type Request, type RequestLimits, RequestReader } from "./protocol/request-reader.ts";
import type { Text } from "./text.ts";
import type { TurnParticipant } from "./turns.ts";

/** Reading from the socket pauses while more than this many commands are waiting. */
const WAITING_MAX = 1024;
/** A subscriber with more unread output than this is disconnected. */
const UNREAD_BYTES_MAX = 33_554_432;

/**
 * The estimated memory per character of a subscribed pattern, which is compiled to one function per
 * character.
 */
const PATTERN_BYTES_PER_CHARACTER = 128;

export interface ConnectionParts {
  readonly host: ServerHost;
  readonly commands: Commands;
  readonly limits: RequestLimits;
  readonly window: CommandWindow;
  /** Schedules a callback to run shortly, in one batch with the callbacks of other connections. */
  readonly soon: (run: () => void) => void;
  /** Called when the connection closes, and again if a command finishes after that. */
  readonly onClose: (client: Client) => void;
}

export class ClientConnection implements Client, TurnParticipant, InputClient {
  readonly id: number;
  readonly remote: Endpoint;
  readonly local: Endpoint;
  readonly sinceMs: number;
  readonly writer = new ReplyWriter(() => this.flush());
  database = 0;
  name: Text = "";
  library: Client["library"] = { name: "", version: "" };
  transaction: QueuedTransaction | null = null;
  readonly watched = new WatchedKeys();
  readonly channels = new Subscriptions(1);
  readonly patterns = new Subscriptions(PATTERN_BYTES_PER_CHARACTER);
  readonly shards = new Subscriptions(1);
  repliesToSkip = 0;
  tracker: Client["tracker"] = null;
  lastCommand = "";
  lastMs: number;
  private readonly parts: ConnectionParts;
  private readonly connection: Connection;
  private readonly output: ClientOutput;
  private readonly reader: RequestReader;
  private requests: Request[] = [];
  private next = 0;
  /** The memory of the requests that have not started. `transactionBytes` counts those that wait for EXEC. */
  private waitingBytes = 0;
  private transactionBytes = 0;
  /** Whether `InputBuffers` counts this client. */
  private isCounted = false;
  /** Whether a command outside a transaction has started since the pipeline was last empty. */
  private hasStartedCommand = false;
  private readonly pipeline: Pipeline;
  private readonly order = new ClusterOrder();
  private hasRead = false;
  private isPaused = false;
  private isClosed = false;
  private isFlushing = false;
  /**
   * Whether the connection ends after the requests already received, or without running any more. Null while
   * it stays open.
   */
  private end: "after-all" | "now" | null = null;
  private problem: ProtocolError | null = null;

  constructor(id: number, connection: Connection, parts: ConnectionParts) {
    const { host, limits, onClose } = parts;
    this.id = id;
    this.parts = parts;
    this.connection = connection;
    this.output = new ClientOutput(connection, host.output, () => this.evict());
    this.remote = connection.remote;
    this.local = connection.local ?? host.endpoint;
    this.sinceMs = host.clock.now().monoMs;
    this.lastMs = this.sinceMs;
    this.pipeline = new Pipeline(
      parts.window,
      (reply) => this.write(reply),
      () => this.advance(),
    );
    this.reader = new RequestReader(limits, (request) => {
      this.requests.push(request);
      this.waitingBytes += sizeOfWords(request.words);
      // Run the request immediately: it may be AUTH, which raises the size limit for the next request.
      if (!this.isTrusted) host.turns.demand(this);
    });
    this.reader.isTrusted = !host.requiresPassword;
    connection.open({
      onBytes: (bytes) => this.take(bytes),
      onDrain: () => {
        this.output.onDrain();
        if (this.output.queuedBytes === 0) this.advance();
      },
      onEnd: () => {
        this.end ??= "after-all";
        this.advance();
      },
      onClose: () => {
        this.end = "now";
        this.isClosed = true;
        this.output.close();
        this.regulate();
        onClose(this);
      },
    });
  }

  get isTrusted(): boolean {
    return this.reader.isTrusted;
  }

  set isTrusted(isTrusted: boolean) {
    this.reader.isTrusted = isTrusted;
  }

  get hasEnded(): boolean {
    return this.end === "now";
  }

  get isDisconnected(): boolean {
    return this.output.isClosed;
  }

  get isBeingServed(): boolean {
    return this.pipeline.length > 0 || (this.next < this.requests.length && !this.output.isBlocked);
  }

  get isUploading(): boolean {
    return this.reader.bytes > 0 || this.transaction !== null || this.next < this.requests.length;
  }

  /**
   * The memory that this client's input takes. After a disconnect, only the commands that have started still
   * count.
   */
  private get inputBytes(): number {
    const { pipeline, library, tracker } = this;
    if (this.isDisconnected) return pipeline.bytes;
    const requestBytes = this.reader.bytes + this.waitingBytes + this.transactionBytes + pipeline.bytes;
    const keyBytes = this.watched.bytes + this.channels.bytes + this.patterns.bytes + this.shards.bytes;
    const nameBytes = this.name.length + library.name.length + library.version.length;
    return requestBytes + keyBytes + nameBytes + (tracker?.prefixes ? sizeOfWords(tracker.prefixes) : 0);
  }

  get buffers(): Buffers {
    const { pipeline, output, reader, writer } = this;
    return {
      ...reader.buffers,
      input: this.inputBytes,
      unwritten: writer.size,
      untaken: output.unreadBytes,
      replies: pipeline.length,
    };
  }

  push(reply: Reply): void {
    if (this.output.isClosed) return;
    if (this.output.unreadBytes > UNREAD_BYTES_MAX) return this.evict();
    this.writer.write(reply);
    this.flushSoon();
  }

  pushAfterReplies(reply: Reply): void {
    if (this.pipeline.length === 0) this.push(reply);
    else this.pipeline.add(reply, { kind: "write", cost: 0 }, this.parts.host.turns.now().monoMs);
  }

  resume(): void {
    this.advance();
  }

  quit(): void {
    this.end = "now";
  }

  kill(): void {
    this.end = "now";
    this.output.close();
    this.connection.destroy();
    this.regulate();
  }

  /** Runs the requests already received, and then closes the connection. */
  finish(): void {
    this.end ??= "after-all";
    this.advance();
  }

  private take(bytes: Uint8Array): void {
    if (this.end !== null || this.problem !== null) return;
    const { host } = this.parts;
    host.counts.readBytes += bytes.length;
    this.hasRead = true;
    try {
      this.reader.read(bytes);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.problem = error;
    }
    this.advance();
    // Check the input limit now, because a socket can deliver megabytes before this connection's commands
    // run.
    if (this.isCounted || bytes.length > UNCOUNTED_BYTES_MAX) this.regulate();
  }

  private advance(): void {
    this.parts.host.turns.request(this);
  }

  runTurn(): void {
    const { monoMs } = this.parts.host.turns.now();
    if (this.hasRead) this.lastMs = monoMs;
    this.hasRead = false;
    this.pipeline.advance(monoMs);
    this.runWaiting();
    // Release the requests that have started. The queue of a client that keeps pipelining may never become
    // empty.
    if (this.next > 0 && this.next >= this.requests.length / 2) {
      this.requests = this.requests.slice(this.next);
      this.next = 0;
    }
  }

  endTurn(): void {
    if (this.pipeline.length === 0) this.settle();
    else this.flushSoon();
    this.regulate();
  }

  private runWaiting(): void {
    const { pipeline, order } = this;
    const { commands, host } = this.parts;
    while (this.next < this.requests.length) {
      if (this.end === "now" || this.output.isBlocked) return;
      const request = this.requests[this.next] as Request;
      const isAlone = pipeline.length === 0 && this.next + 1 === this.requests.length;
      const overlap = commands.overlapOf(this, request.words, isAlone);
      if (!pipeline.admits(overlap) || commands.isHeld(this, request.words)) return;
      if (!order.admits(overlap, pipeline.length === 0)) return;
      this.next++;
      const started = this.run(request);
      pipeline.add(started, overlap, host.turns.now().monoMs, this.noteStarted(request));
      // Yield to other clients when this client's time slice is used up. Do not yield within a batch, because
      // its remaining commands would have to wait for the round trips of those already started.
      if (host.turns.isOver && (overlap.isBatched !== true || pipeline.length === 0)) return this.advance();
    }
  }

  /**
   * Returns the bytes that stay in use until the request's reply. A transaction's bytes are charged to its
   * last command.
   */
  private noteStarted({ words }: Request): number {
    const bytes = sizeOfWords(words);
    this.waitingBytes -= bytes;
    this.transactionBytes += bytes;
    if (this.transaction !== null) return 0;
    const runningBytes = this.transactionBytes;
    this.transactionBytes = 0;
    this.hasStartedCommand = true;
    return runningBytes;
  }

  private run({ words, droppedBytes }: Request): Started {
    const { host, commands, limits } = this.parts;
    host.counts.commands++;
    try {
      if (droppedBytes === 0) return commands.run(this, words);
    } catch (error) {
      return failureOf(error);
    }
    if (this.transaction !== null) this.transaction.hasFailed = true;
    return tooLong(droppedBytes, limits);
  }

  private write(reply: Reply): void {
    if (reply instanceof Failure) {
      this.parts.host.counts.failures++;
      this.parts.host.commandStats.noteError(reply.message);
    }
    if (this.output.isClosed) return;
    // CLIENT REPLY suppresses only replies, not push messages.
    const isSilent = this.repliesToSkip > 0 && !(reply instanceof Push);
    if (isSilent) this.repliesToSkip--;
    // Subscription confirmations are sent even when replies are suppressed.
    if (!isSilent || reply instanceof Several) this.writer.write(reply);
  }

  /** Called when no command is in flight. Flushes the output, and closes the connection if it is ending. */
  private settle(): void {
    // Clean up again: a command that was running when the socket closed may have subscribed to something
    // since.
    if (this.isClosed) this.parts.onClose(this);
    if (this.problem !== null && this.next === this.requests.length && this.end === null) {
      this.write(new Failure(`ERR Protocol error: ${this.problem.message}`));
      this.end = "now";
    }
    this.flush();
    if (this.end === "now" || (this.end === "after-all" && this.next === this.requests.length)) {
      this.end = "now";
      if (this.output.queuedBytes === 0) this.connection.end();
    }
  }

  private flush(): void {
    if (this.writer.size === 0) return;
    this.parts.host.counts.writtenBytes += this.writer.size;
    this.output.send(this.writer);
  }

  evict(): void {
    this.parts.host.counts.evictedClients++;
    this.kill();
  }

  private flushSoon(): void {
    if (this.isFlushing || this.writer.size === 0) return;
    this.isFlushing = true;
    this.parts.soon(() => {
      this.isFlushing = false;
      this.flush();
    });
  }

  regulate(): void {
    const { input } = this.parts.host;
    const bytes = this.inputBytes;
    const hasFinished = this.hasStartedCommand && this.pipeline.length === 0;
    if (hasFinished) this.hasStartedCommand = false;
    if (this.isCounted || bytes > UNCOUNTED_BYTES_MAX) {
      this.isCounted = bytes > UNCOUNTED_BYTES_MAX;
      input.update(this, bytes, hasFinished);
    }
    const isThrottled = this.isCounted && input.isThrottled(this);
    const mustWait = isThrottled || this.output.isBlocked || this.requests.length - this.next > WAITING_MAX;
    if (mustWait === this.isPaused || this.isDisconnected) return;
    this.isPaused = mustWait;
    if (mustWait) this.connection.pause();
    else this.connection.resume();
  }
}

function tooLong(bytes: number, { wordBytesMax, commandBytesMax }: RequestLimits): Failure {
  const allowed = `${wordBytesMax} for one argument, and ${commandBytesMax} for a command`;
  return new Failure(`ERR the command has arguments of ${bytes} bytes that are too long; at most ${allowed}`);
}
