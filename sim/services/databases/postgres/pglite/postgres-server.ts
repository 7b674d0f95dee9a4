/**
 * The server program of a `postgres()` machine. PGlite has a single session, so one client at a time uses it
 * for a whole transaction, as if that transaction locked everything.
 */
import { createServer, type Socket } from "node:net";
import { Input, withoutWaiting } from "../../../../engine/wire/input.ts";
import { quoted } from "../../sql/quoting.ts";
import { endOnSigterm, PORT, RECOVERY_MS, STARTING, takeStartup } from "../connections.ts";
import {
  AUTHENTICATION,
  errorMessage,
  message,
  type Message,
  messagesOf,
  type Problem,
  readMessage,
  rollbackMessages,
  rowsOf,
  textsOf,
} from "../wire.ts";
import type { Database } from "./database.ts";
import { USE_INSTALLED } from "./session-functions.ts";
import { createSessionObjects, type SessionObjects } from "./session-objects.ts";
import { ChangingFunctions, createSessionSettings, type SessionSettings } from "./session-settings.ts";
import { readTimeouts, TIMEOUT_ERRORS, type TimeoutName, type Timeouts, timeoutsOf } from "./timeouts.ts";
import { type Feature, featuresIn } from "./used-features.ts";

/**
 * The default time that a session waits for another's transaction. A longer wait may be a deadlock between
 * two connections of one program.
 */
const TURN_MS = 5000;

const FULL: Problem = { severity: "FATAL", code: "53300", text: "sorry, too many clients already" };
const BUSY_HINT = `This PostgreSQL runs one transaction at a time, and another one has been open for long. With ${USE_INSTALLED} they run at the same time.`;
const SEQUENCE_HINT = `This PostgreSQL forgets it when another client has had a turn. Use RETURNING, one transaction, or ${USE_INSTALLED}.`;
const FUNCTION_BODIES =
  "select prosrc from pg_proc where oid >= 16384 and pronamespace <> 'pg_catalog'::regnamespace";

interface Session {
  readonly pid: number;
  readonly secret: number;
  readonly socket: Socket;
  readonly settings: SessionSettings;
  readonly channels: Set<string>;
  /** Queued message batches. Each batch ends where the client expects a response. */
  readonly waiting: (readonly Message[])[];
  /**
   * Whether an earlier batch was rejected, so that further messages must be discarded until the next Sync.
   */
  isRejected: boolean;
  timeouts: Timeouts;
  /**
   * The session's timers: for waiting in the queue, `pg_sleep`, the idle timeout and the transaction timeout.
   */
  readonly timers: Map<"queue" | "sleep" | "idle" | "transaction", NodeJS.Timeout>;
}

export interface PostgresServerOptions {
  readonly connectionsMax: number;
  /** Whether the machine is restarting, rather than starting for the first time. */
  readonly isRecovering: boolean;
  /** Called before a client gets to use the database, while no transaction is open. */
  readonly beforeTurn: () => void;
  /** Called each time messages are sent to the database. */
  readonly asked: () => void;
}

/**
 * Runs the simulator's own query without disturbing the clients. @returns null while a client's transaction
 * is open
 */
export type Borrow = (messages: Uint8Array) => Buffer | null;

export function serve(database: Database, options: PostgresServerOptions): Borrow {
  const server = new PostgresServer(database, options);
  createServer((socket) => server.accept(socket)).listen(PORT);
  endOnSigterm(() => Array.from(server.sessions, ({ socket }) => socket));
  return (messages) => server.borrow(messages);
}

class PostgresServer {
  readonly sessions = new Set<Session>();
  private readonly database: Database;
  private readonly options: PostgresServerOptions;
  private readonly queue = new Set<Session>();
  /** The session whose transaction is open. */
  private holder: Session | null = null;
  /** The session whose settings are currently applied to the database. */
  private current: Session | null = null;
  /** Closed sessions whose temporary objects must be dropped before the next transaction. */
  private readonly closed: Session[] = [];
  private sessionCount = 0;
  private isReady: boolean;
  private readonly used: Set<Feature>;
  private readonly objects: SessionObjects;
  private readonly functions = new ChangingFunctions();
  /**
   * How long the current statement has spent in `pg_sleep`. The statement runs at once, and its response is
   * delayed instead.
   */
  private sleptMs = 0;
  private readonly environment = {
    nowMs: () => Date.now() + this.sleptMs,
    random: () => Math.random(),
    sleep: (ms: number) => void (this.sleptMs += ms),
  };

  constructor(database: Database, options: PostgresServerOptions) {
    this.database = database;
    this.options = options;
    this.isReady = !options.isRecovering;
    if (options.isRecovering) {
      this.ask(...rollbackMessages());
      this.ask(message("Q", "discard all"));
      setTimeout(() => (this.isReady = true), RECOVERY_MS);
    }
    this.used = new Set(featuresIn(rowsOf(this.ask(message("Q", FUNCTION_BODIES))).join()));
    this.objects = createSessionObjects(this.ask, this.used);
  }

  /** Reads a client's messages, and queues them in batches that each expect a response. */
  accept(socket: Socket): void {
    const input = new Input();
    const takeNext = () => withoutWaiting(readMessage(input));
    let session: Session | null = null;
    let batch: Message[] = [];
    let isCopying = false;
    socket.on("error", () => {});
    socket.on("close", () => session !== null && this.close(session));
    socket.on("data", (bytes) => {
      input.add(bytes);
      if (session === null) {
        const first = takeStartup(input, socket);
        session = first && this.open(socket, first);
        if (session === null) return;
      }
      for (let next = takeNext(); next !== undefined; next = takeNext()) {
        const { type, body } = next;
        if (type === "X") return void socket.end();
        batch.push(next);
        if (type === "Q" && /\bcopy\b.*\bfrom\s+stdin\b/is.test(body.toString())) {
          // PGlite needs all `COPY` data up front, so ask the client for it now and buffer it.
          isCopying = true;
          socket.write(message("G", Buffer.from([0, 0, 0])));
          continue;
        }
        if (isCopying ? type !== "c" && type !== "f" : !"QSHF".includes(type)) continue;
        isCopying = false;
        const whole = batch;
        batch = [];
        this.enqueue(session, whole);
      }
    });
  }

  borrow(messages: Uint8Array): Buffer | null {
    if (this.holder !== null) return null;
    this.current?.settings.leave(this.ask);
    const answer = Buffer.from(this.database.answer(messages, this.environment));
    this.functions.note(messagesOf(answer));
    // Pass a fake `Bind` to restore the client's unnamed statement, which our query has dropped.
    this.current?.settings.enter(this.ask, [{ type: "B", body: Buffer.alloc(0) }]);
    return answer;
  }

  private readonly ask = (...messages: readonly Uint8Array[]): Message[] => {
    this.options.asked();
    return messagesOf(this.database.answer(Buffer.concat(messages), this.environment));
  };

  private open(socket: Socket, first: Buffer): Session | null {
    if (!this.isReady || this.sessions.size >= this.options.connectionsMax) {
      socket.end(errorMessage(this.isReady ? FULL : STARTING));
      return null;
    }
    const [texts] = textsOf(first.subarray(4), first.subarray(4).filter((byte) => byte === 0).length);
    const settings = createSessionSettings([...this.database.defaults.flat(), ...texts], this.functions);
    const session: Session = {
      pid: 100 + ++this.sessionCount,
      secret: Math.floor(Math.random() * 2 ** 31),
      socket,
      settings,
      channels: new Set(),
      waiting: [],
      isRejected: false,
      timeouts: timeoutsOf(settings.initial),
      timers: new Map(),
    };
    this.sessions.add(session);
    this.startTimeout(session, "idle", "idle_session_timeout");
    socket.write(
      Buffer.concat([
        message("R", AUTHENTICATION.ok),
        this.database.parameters,
        message("K", session.pid, session.secret),
        message("Z", Buffer.from("I")),
      ]),
    );
    return session;
  }

  private close(session: Session): void {
    if (!this.sessions.delete(session)) return;
    this.queue.delete(session);
    for (const timer of session.timers.values()) clearTimeout(timer);
    if (this.holder === session) {
      this.ask(...rollbackMessages());
      this.holder = null;
    }
    for (const name of session.settings.statements) this.ask(message("C", Buffer.from("S"), name));
    if (this.current === session) this.leaveSession();
    this.closed.push(session);
    this.runQueue();
  }

  /** Starts a timer that ends the session after the named timeout, unless that timer is already running. */
  private startTimeout(session: Session, timer: "idle" | "transaction", name: TimeoutName): void {
    const timeoutMs = session.timeouts[name];
    if (!timeoutMs) return stopTimer(session, timer);
    if (session.timers.has(timer)) return;
    const end = (): void => {
      session.socket.end(errorMessage(TIMEOUT_ERRORS[name]));
      this.close(session);
    };
    session.timers.set(timer, setTimeout(end, timeoutMs));
  }

  private leaveQueue(session: Session): void {
    this.queue.delete(session);
    stopTimer(session, "queue");
  }

  /** Runs queued requests, starting with the session whose transaction is open, until none can proceed. */
  private runQueue(): void {
    const next = (): Session | undefined => this.holder ?? this.queue.values().next().value;
    for (let session = next(); session?.waiting.length && !session.timers.has("sleep"); session = next()) {
      stopTimer(session, "queue");
      this.runBatch(session);
      if (session.waiting.length === 0) this.leaveQueue(session);
    }
    for (const session of this.queue)
      if (session !== this.holder && !session.timers.has("queue")) this.limitWait(session);
  }

  /** Times out a session's wait for the database, as if it were waiting for a lock. */
  private limitWait(session: Session): void {
    const lockMs = session.timeouts.lock_timeout || TURN_MS;
    const statementMs = session.timeouts.statement_timeout || Infinity;
    const error = TIMEOUT_ERRORS[statementMs <= lockMs ? "statement_timeout" : "lock_timeout"];
    const giveUp = (): void => {
      this.leaveQueue(session);
      for (const each of session.waiting.splice(0)) reject(session, each, { ...error, hint: BUSY_HINT });
      this.startTimeout(session, "idle", "idle_session_timeout");
    };
    session.timers.set("queue", setTimeout(giveUp, Math.min(lockMs, statementMs)));
  }

  /**
   * Takes the current session's settings and objects out of the database. @returns whether its settings were
   * left in place for the next session
   */
  private leaveSession(next?: Session): boolean {
    if (this.current === null) return false;
    // Reset the settings if the session may own temporary or named objects, since hiding those needs
    // superuser rights.
    const hasObjects = this.used.has("temporary") || this.used.has("named");
    const areKept = this.current.settings.leave(this.ask, hasObjects ? undefined : next?.settings);
    this.objects.leave(this.current.pid);
    this.ask(message("Q", "discard sequences"));
    this.current = null;
    return areKept;
  }

  /**
   * Rewrites a client's message for the database. An unsupported statement becomes one that fails, so that
   * its transaction aborts.
   */
  private translate(session: Session, { type, body }: Message): Buffer {
    const renamed = session.settings.renamed(type, body);
    // Check Bind messages too for the use of timeouts, since a timeout setting's name may be passed as a
    // parameter.
    if (type === "B" && body.includes("_timeout")) this.used.add("timeouts");
    if (type !== "Q" && type !== "P") return message(type, renamed);
    const [texts, rest] = textsOf(renamed, type === "Q" ? 1 : 2);
    const sql = texts.at(-1) as string;
    for (const feature of featuresIn(sql)) this.used.add(feature);
    const name = this.objects.foreignNameIn(sql, session.pid);
    if (name === undefined) return message(type, renamed);
    const text = `this PostgreSQL has one session, and another client has a cursor or prepared statement "${name}"`;
    const raise = `raise feature_not_supported using message = ${quoted(text)}, hint = 'Use another name, or ${USE_INSTALLED}.'`;
    return message(type, ...texts.slice(0, -1), `do ${quoted(`begin ${raise}; end`)}`, rest);
  }

  private runBatch(session: Session): void {
    if (this.holder === null) this.options.beforeTurn();
    const batch = session.waiting.shift() as readonly Message[];
    if (
      this.holder === null &&
      (this.current !== session || this.closed.some(({ pid }) => this.objects.has(pid)))
    ) {
      const areKept = this.leaveSession(session);
      for (const { pid } of this.closed.splice(0)) this.objects.drop(pid);
      this.objects.enter(session.pid);
      session.settings.enter(this.ask, batch, areKept);
      this.current = session;
    }
    const answer = this.ask(...batch.map((each) => this.translate(session, each)));
    session.settings.note(batch, answer);
    this.restoreOthers(session, answer);
    if (this.sleptMs === 0) return this.respond(session, batch, answer);
    const wake = (): void => {
      stopTimer(session, "sleep");
      this.respond(session, batch, answer);
      this.runQueue();
    };
    this.holder = session;
    session.timers.set("sleep", setTimeout(wake, this.sleptMs));
    this.sleptMs = 0;
  }

  private respond(session: Session, batch: readonly Message[], answer: readonly Message[]): void {
    this.forwardNotifications(session, batch, answer);
    const isCopying = batch.some(({ type }) => type === "d" || type === "c" || type === "f");
    const forwarded = answer.filter(({ type }) => type !== "A" && !(isCopying && type === "G"));
    session.socket.write(
      Buffer.concat(
        forwarded
          .map(withHint)
          .map(({ type, body }) => message(type, session.settings.forClient(type, body))),
      ),
    );
    const end = answer.findLast(({ type }) => type === "Z");
    // If the client only prepared a statement, release the database, so that a silent client cannot block
    // other sessions.
    const isPrepared =
      end === undefined &&
      this.holder === null &&
      batch.every(({ type }) => "PDCH".includes(type)) &&
      answer.every(({ type }) => type !== "E");
    if (isPrepared) this.ask(message("S"));
    // Unless ReadyForQuery reported idle (`I`), the session may be mid-transaction, so it keeps exclusive use
    // of the database.
    this.holder = isPrepared || end?.body.toString() === "I" ? null : session;
    if (end !== undefined) this.startTimeouts(session, end.body.toString());
  }

  /**
   * @param status the transaction status: `I` for idle, `T` for in a transaction, `E` for in a failed
   * transaction
   */
  private startTimeouts(session: Session, status: string): void {
    if (this.used.has("timeouts") && status !== "E") session.timeouts = readTimeouts(this.ask);
    if (status === "I") stopTimer(session, "transaction");
    else this.startTimeout(session, "transaction", "transaction_timeout");
    if (session.waiting.length > 0) return;
    this.startTimeout(
      session,
      "idle",
      status === "I" ? "idle_session_timeout" : "idle_in_transaction_session_timeout",
    );
  }

  /**
   * Restores other clients' state after a `DISCARD ALL` or `DEALLOCATE ALL`, which affects the whole shared
   * session.
   */
  private restoreOthers(session: Session, answer: readonly Message[]): void {
    const isDone = (tag: string): boolean =>
      answer.some(({ type, body }) => type === "C" && body.toString() === `${tag}\0`);
    const isDiscarded = isDone("DISCARD ALL");
    if (!isDiscarded && !isDone("DEALLOCATE ALL")) return;
    for (const each of this.sessions) each.settings.dropped(each === session);
    if (!isDiscarded) return;
    session.channels.clear();
    this.listenAgain();
  }

  /**
   * Repeats every client's `LISTEN`, because one client's `UNLISTEN` affects all clients of the shared
   * session.
   */
  private listenAgain(): void {
    const all = new Set([...this.sessions].flatMap(({ channels }) => [...channels]));
    for (const each of all) this.ask(message("Q", `listen "${each}"`));
  }

  /** Tracks which session listens to which channel, and forwards notifications to the listeners. */
  private forwardNotifications(
    session: Session,
    batch: readonly Message[],
    answer: readonly Message[],
  ): void {
    const texts = batch
      .map(({ type, body }) => (type === "Q" || type === "P" ? body.toString() : ""))
      .join(";");
    for (const [, off, quoted, plain] of texts.matchAll(/\b(un)?listen\s+(?:"([^"]+)"|(\w+|\*))/gi)) {
      const channel = quoted ?? (plain as string).toLowerCase();
      if (off === undefined) session.channels.add(channel);
      else if (channel === "*") session.channels.clear();
      else session.channels.delete(channel);
      if (off !== undefined) this.listenAgain();
    }
    for (const { type, body } of answer) {
      if (type !== "A") continue;
      const [[channel = ""]] = textsOf(body.subarray(4), 1);
      const notice = message("A", session.pid, body.subarray(4));
      for (const each of this.sessions) if (each.channels.has(channel)) each.socket.write(notice);
    }
  }

  private enqueue(session: Session, batch: readonly Message[]): void {
    if (!this.sessions.has(session)) return;
    if (session.isRejected) return reject(session, batch);
    stopTimer(session, "idle");
    session.waiting.push(batch);
    this.queue.add(session);
    this.runQueue();
  }
}

/**
 * Rejects a batch: sends the error once per `Sync`, followed by ReadyForQuery unless the batch ends with
 * `Flush`.
 */
function reject(session: Session, batch: readonly Message[], problem?: Problem): void {
  const isEnd = batch.at(-1)?.type !== "H";
  const error = session.isRejected || problem === undefined ? [] : [errorMessage(problem)];
  const end = isEnd ? [message("Z", Buffer.from("I"))] : [];
  session.isRejected = !isEnd;
  session.socket.write(Buffer.concat([...error, ...end]));
}

function stopTimer({ timers }: Session, name: Parameters<Session["timers"]["get"]>[0]): void {
  clearTimeout(timers.get(name));
  timers.delete(name);
}

/** Adds a hint to the error from `currval` or `lastval`, which can fail because clients share one session. */
function withHint({ type, body }: Message): Message {
  if (type !== "E" || !body.includes("is not yet defined in this session")) return { type, body };
  return { type, body: Buffer.concat([body.subarray(0, -1), Buffer.from(`H${SEQUENCE_HINT}\0\0`)]) };
}
