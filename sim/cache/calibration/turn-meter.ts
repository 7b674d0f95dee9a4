/**
 * Counts a server's work in each event loop turn, and measures the turn's CPU time. Timing each handler
 * instead would miss the promises that it starts, kernel time in system calls, and garbage collection.
 */
import { Socket } from "node:net";
import { performance } from "node:perf_hooks";
import process from "node:process";
import type { Disk } from "../../../src/index.ts";
import { createDiskOn } from "../../../src/storage/wal/file-disk.ts";
import { COMPUTER } from "../../../src/storage/wal/file-system.ts";
import { SIZES } from "../../../src/base/sizes.ts";
import { WIRE_FORMATS, type WireFormat } from "../../../src/wire/codec.ts";
import { type TimedWork, type Sums, sumsOf } from "../../experiments/real/calibrate/least-squares.ts";
import { workOf } from "../adapter/message-work.ts";
import { MESSAGE, RECORD } from "./work-names.ts";

export interface Metered {
  readonly sums: Sums;
  /** The time from each write-ahead log write until its sync completed. */
  readonly syncsMs: readonly number[];
}

/** A marker in the meter's log that ends a turn. Its amount is the turn's CPU time. */
const TURN = -1;
/**
 * The size of the meter's log, which holds (kind of work, amount) pairs. This is enough for several seconds.
 */
const LOG_LENGTH = 4_000_000;
/** The offset of the command's first letter in `*2\r\n$3\r\nGET`. */
const COMMAND_AT = 8;

export class TurnMeter {
  private readonly places = new Map<string, number>();
  private readonly kinds = new Map<string, readonly [message: number, record: number]>();
  private readonly log = new Float32Array(LOG_LENGTH);
  private length = 0;
  private syncsMs: number[] = [];
  private isInTurn = false;
  private cpuUs = 0;
  private idleMs = 0;

  /** Discards the samples so far, and starts a new measurement. */
  reset(): void {
    this.endTurn();
    this.length = 0;
    this.syncsMs = [];
  }

  result(): Metered {
    return { sums: sumsOf([...this.places.keys()], this.samples()), syncsMs: this.syncsMs };
  }

  /**
   * Patches `Socket` to count the reads and writes of all sockets in this process, and the commands that
   * arrive on `clientPort`.
   */
  watchSockets(clientPort: number): void {
    const [read, write, kilobyte] = [this.placeOf("read"), this.placeOf("write"), this.placeOf("kilobyte")];
    const [get, set, reply] = [this.placeOf("get"), this.placeOf("set"), this.placeOf("reply")];
    const sockets = Socket.prototype as unknown as Record<
      string,
      (this: Socket, ...given: never[]) => unknown
    >;
    const before = <Given>(method: string, count: (given: Given, socket: Socket) => void): void => {
      const original = sockets[method] as (...given: unknown[]) => unknown;
      sockets[method] = function (this: Socket, first: Given, second: unknown, third: unknown) {
        count(first, this);
        return original.call(this, first, second, third);
      };
    };
    const wrote = (bytes: number, socket: Socket): void => {
      this.note(socket.localPort === clientPort ? reply : write, 1);
      this.note(kilobyte, bytes / 1000);
    };
    before<Buffer | null>("push", (chunk, socket) => {
      if (chunk === null) return;
      this.beginTurn();
      this.note(kilobyte, chunk.length / 1000);
      if (socket.localPort !== clientPort) this.note(read, 1);
      // Clients wait for each reply, so each read contains exactly one command.
      else this.note(chunk[COMMAND_AT] === "G".charCodeAt(0) ? get : set, 1);
    });
    before<Uint8Array>("_write", (chunk, socket) => wrote(chunk.length, socket));
    before<{ chunk: Uint8Array }[]>("_writev", (all, socket) =>
      wrote(
        all.reduce((sum, { chunk }) => sum + chunk.length, 0),
        socket,
      ),
    );
  }

  /** Returns wire formats that count every message that they decode. */
  wireFormats(): WireFormat[] {
    return WIRE_FORMATS.map((format) => ({
      ...format,
      read: (reader) => {
        const message = format.read(reader);
        const { kind, records } = workOf(message);
        let places = this.kinds.get(kind);
        if (places === undefined)
          this.kinds.set(kind, (places = [this.placeOf(MESSAGE + kind), this.placeOf(RECORD + kind)]));
        this.note(places[0], 1);
        if (records > 0) this.note(places[1], records);
        return message;
      },
    }));
  }

  /** Creates a disk for the write-ahead log that counts appends and syncs. */
  disk(folder: string): Disk {
    const [append, kilobyte, sync] = [
      this.placeOf("append"),
      this.placeOf("appendedKilobyte"),
      this.placeOf("sync"),
    ];
    const open: typeof COMPUTER.open = async (path, flags) => {
      const file = await COMPUTER.open(path, flags);
      const [write, datasync] = [file.write.bind(file), file.datasync.bind(file)];
      let wroteMs = 0;
      file.write = (...given) => {
        wroteMs = performance.now();
        return write(...given);
      };
      file.datasync = async () => {
        await datasync();
        this.note(sync, 1);
        this.syncsMs.push(performance.now() - wroteMs);
      };
      return file;
    };
    const disk = createDiskOn({ ...COMPUTER, open }, folder, SIZES.journalBytesPerPart);
    return {
      ...disk,
      append: (bytes) => {
        this.note(append, 1);
        this.note(kilobyte, bytes.length / 1000);
        return disk.append(bytes);
      },
    };
  }

  private placeOf(name: string): number {
    if (!this.places.has(name)) this.places.set(name, this.places.size);
    return this.places.get(name) as number;
  }

  private note(place: number, amount: number): void {
    if (this.length === LOG_LENGTH) return;
    this.log[this.length++] = place;
    this.log[this.length++] = amount;
  }

  /**
   * Starts a turn. The previous turn ends only now, so that it includes its writes and the wait for input.
   */
  private beginTurn(): void {
    if (this.isInTurn) return;
    this.isInTurn = true;
    setImmediate(() => (this.isInTurn = false));
    this.endTurn();
  }

  private endTurn(): void {
    const { user, system } = process.cpuUsage();
    const { idleTime } = performance.nodeTiming;
    if (idleTime > this.idleMs) this.note(this.placeOf("wake"), 1);
    this.note(TURN, user + system - this.cpuUs);
    this.cpuUs = user + system;
    this.idleMs = idleTime;
  }

  private *samples(): Generator<TimedWork> {
    let amounts = new Map<number, number>();
    for (let at = 0, events = 1; at < this.length; at += 2, events++) {
      const [place, amount] = [this.log[at] as number, this.log[at + 1] as number];
      if (place !== TURN) {
        amounts.set(place, (amounts.get(place) ?? 0) + amount);
        continue;
      }
      // Give turns with more events less weight, because the variance of a turn's CPU time grows with its
      // work.
      yield { amounts, us: amount, weight: 1 / events };
      amounts = new Map();
      events = 0;
    }
  }
}
