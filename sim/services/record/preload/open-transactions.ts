/**
 * Reads test fixtures inside an open PostgreSQL transaction. They are visible only on its connection, so we
 * query there, in a savepoint, between the test's statements. Replaying those statements instead would
 * generate different ids and timestamps.
 */
// oxlint-disable-next-line no-restricted-imports -- It writes to a socket.
import fs from "node:fs";
import type net from "node:net";
import { Input, withoutWaiting } from "../../../engine/wire/input.ts";
import { errorIn, message, type Message, readMessage, rowsOf } from "../../databases/postgres/wire.ts";
import { readNow, type RowReading, type Rows } from "../../databases/live/read-rows.ts";
import { POSTGRES_FORMATS } from "../../databases/postgres/read-rows.ts";

const { readSync, writeSync } = fs;
const POLL_MS = 0.1;
const POLLS_MAX = 300_000;

/**
 * Retries a read or write until it succeeds. The socket is non-blocking, and we must not yield to the event
 * loop.
 */
function blocking(transfer: () => number): number {
  for (let count = 0; ; count++)
    try {
      return transfer();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EAGAIN" || count > POLLS_MAX) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
    }
}

function select(descriptor: number, sql: string): string[][] {
  const [request, input, answer] = [message("Q", sql), new Input(), [] as Message[]];
  for (let at = 0; at < request.length;) at += blocking(() => writeSync(descriptor, request, at));
  while (answer.at(-1)?.type !== "Z") {
    const next = withoutWaiting(readMessage(input));
    if (next !== undefined) answer.push(next);
    else {
      const chunk = Buffer.allocUnsafe(65_536);
      const length = blocking(() => readSync(descriptor, chunk));
      if (length === 0) throw new Error("the server has closed the connection");
      input.add(chunk.subarray(0, length));
    }
  }
  const error = errorIn(answer);
  if (error !== null) throw new Error(error.text);
  return rowsOf(answer) as string[][];
}

/** Tracks the protocol state of a PostgreSQL connection after its login. */
export class PostgresSession {
  private readonly inputs = { client: new Input(), server: new Input() };
  private readonly socket: net.Socket;
  private unansweredCount = 0;
  private lastSent = "Q";
  private status = "I";

  constructor(socket: net.Socket) {
    this.socket = socket;
  }

  see(side: "client" | "server", bytes: Buffer): void {
    const input = this.inputs[side];
    input.add(bytes);
    for (let next; (next = withoutWaiting(readMessage(input)));)
      if (side === "client") this.unansweredCount += Number("QS".includes((this.lastSent = next.type)));
      else if (next.type === "Z")
        [this.unansweredCount, this.status] = [this.unansweredCount - 1, next.body.toString()];
  }

  get isIdleInTransaction(): boolean {
    const { client, server } = this.inputs;
    const isIdle =
      this.unansweredCount === 0 && "QS".includes(this.lastSent) && client.length + server.length === 0;
    return isIdle && this.status === "T" && this.socket.writable;
  }

  read(reading: RowReading): Rows {
    const { fd = -1 } = Object(Reflect.get(this.socket, "_handle")) as { readonly fd?: number };
    if (fd < 0 || "encrypted" in this.socket)
      throw new Error("an open transaction cannot be read over TLS, or on Windows");
    select(fd, `savepoint cache_sim; set local lock_timeout = 300; ${POSTGRES_FORMATS}`);
    try {
      return readNow(reading, (sql) => select(fd, sql));
    } finally {
      select(fd, "rollback to cache_sim; release cache_sim");
    }
  }
}
