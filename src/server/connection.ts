/**
 * One client's connection: runs its commands and sends the replies in the order of the commands.
 *
 * `turns.ts` says when they run, and `pipeline.ts` how many at a time.
 * From a client that does not take its replies nothing more is read, so it delays nobody but itself. `output-buffers.ts` bounds
 * the memory of those replies.
 */
import type { Connection, Endpoint } from "../cluster/sockets.ts";
import type { Buffers, Client, Transaction } from "./client.ts";
import { ClientOutput } from "./client-output.ts";
import { ClusterOrder } from "./cluster-order.ts";
import type { CommandWindow } from "./command-window.ts";
import { failureOf } from "./commands/failures.ts";
import type { Commands } from "./commands/index.ts";
import type { Host } from "./host.ts";
import { Pipeline, type Started } from "./pipeline.ts";
import { ProtocolError } from "./protocol/protocol-error.ts";
import { Failure, Push, type Reply, Several } from "./protocol/reply.ts";
import { ReplyWriter } from "./protocol/reply-writer.ts";
import { type Request, type RequestLimits, RequestReader } from "./protocol/request-reader.ts";
import type { Text } from "./text.ts";
import type { Turner } from "./turns.ts";

/** With more commands that wait, nothing is read before some of them are done. */
const WAITING_MAX = 1024;
/** A subscriber with more unread output than this is disconnected. */
const UNTAKEN_BYTES_MAX = 33_554_432;

export interface ConnectionParts {
  readonly host: Host;
  readonly commands: Commands;
  readonly limits: RequestLimits;
  readonly window: CommandWindow;
  /** Calls back in a moment, together with others. */
  readonly soon: (run: () => void) => void;
  /** Called again when a command ends after that. */
  readonly onClose: (client: Client) => void;
}

export class ClientConnection implements Client, Turner {
  readonly id: number;
  readonly remote: Endpoint;
  readonly local: Endpoint;
  readonly sinceMs: number;
  readonly writer = new ReplyWriter(() => this.flush());
  database = 0;
  name: Text = "";
  library: Client["library"] = { name: "", version: "" };
  transaction: Transaction | null = null;
  readonly watched: Client["watched"] = new Map();
  readonly channels = new Set<string>();
  readonly patterns = new Set<string>();
  readonly shards = new Set<string>();
  silence = 0;
  tracker: Client["tracker"] = null;
  lastCommand = "";
  lastMs: number;
  private readonly parts: ConnectionParts;
  private readonly connection: Connection;
  private readonly output: ClientOutput;
  private readonly reader: RequestReader;
  private requests: Request[] = [];
  /** The next of them. */
  private next = 0;
  private readonly pipeline: Pipeline;
  private readonly order = new ClusterOrder();
  private hasRead = false;
  private isPaused = false;
  private isClosed = false;
  private isFlushing = false;
  /** Nothing more is run. Null: the end has not come in sight. */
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
      // It may be the password, on which depends how long the next command may be.
      if (!this.isTrusted) host.turns.demand(this);
    });
    this.reader.isTrusted = !host.isGuarded;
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

  get buffers(): Buffers {
    const { pipeline, output, reader, writer } = this;
    return {
      ...reader.buffers,
      unwritten: writer.size,
      untaken: output.unreadBytes,
      replies: pipeline.length,
    };
  }

  push(reply: Reply): void {
    if (this.output.isClosed) return;
    if (this.output.unreadBytes > UNTAKEN_BYTES_MAX) return this.evict();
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
  }

  /** Runs what has come, and then ends. */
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
    // A client that never waits for its replies always has some that wait; those that were run are let go all the same.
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
      pipeline.add(this.run(request), overlap, host.turns.now().monoMs);
      // What is cut off from a batch waits for its round trips.
      if (host.turns.isOver && (overlap.isBatched !== true || pipeline.length === 0)) return this.advance();
    }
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
      this.parts.host.uses.noteError(reply.message);
    }
    if (this.output.isClosed) return;
    // What was not asked for is no answer.
    const isSilent = this.silence > 0 && !(reply instanceof Push);
    if (isSilent) this.silence--;
    // Subscribers are still sent what they subscribed to.
    if (!isSilent || reply instanceof Several) this.writer.write(reply);
  }

  /** Nothing is under way. */
  private settle(): void {
    // What was under way when it closed, such as a transaction, may have subscribed to something since.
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

  private evict(): void {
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

  private regulate(): void {
    const mustWait = this.output.isBlocked || this.requests.length - this.next > WAITING_MAX;
    if (mustWait === this.isPaused) return;
    this.isPaused = mustWait;
    if (mustWait) this.connection.pause();
    else this.connection.resume();
  }
}

function tooLong(bytes: number, { wordBytesMax, commandBytesMax }: RequestLimits): Failure {
  const allowed = `${wordBytesMax} for one argument, and ${commandBytesMax} for a command`;
  return new Failure(`ERR the command has arguments of ${bytes} bytes that are too long; at most ${allowed}`);
}
