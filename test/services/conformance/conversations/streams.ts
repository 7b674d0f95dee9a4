import { once } from "node:events";
import { createInterface } from "node:readline";
import { Duplex, finished, PassThrough, Readable, Transform, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip, gunzipSync, gzip } from "node:zlib";
import type { Conversation, Place } from "../conversation.ts";
import { talk } from "./net-talk.ts";

const STREAM = "pipe unpipe end finish drain error close";

const closed = (stream: Readable): Promise<unknown> =>
  stream.closed ? Promise.resolve() : new Promise((resolve) => stream.once("close", resolve));

const upper = (): Transform =>
  new Transform({
    transform(chunk, _encoding, done) {
      done(null, String(chunk).toUpperCase());
    },
  });

/** Notes what a writer was given, and how it ended. */
const sink = ({ note }: Place, side: string, delayMs: number, { timers }: Place): Writable =>
  new Writable({
    highWaterMark: 2,
    write(chunk, _encoding, done) {
      note(side, "given", chunk);
      timers.setTimeout(done, delayMs);
    },
    final(done) {
      note(side, "final");
      done();
    },
  });

/** Streams of Node's own code, which go on in ticks, in turns and on connections. */
export const streamConversations: Readonly<Record<string, Conversation>> = {
  "a pipe to a slow writer": async (place) => {
    const writer = place.watch("writer", sink(place, "writer", 2, place), STREAM);
    const reader = place.watch("reader", Readable.from(["one", "two", "three"]), "pause resume end close");
    reader.pipe(writer);
    await once(writer, "close");
  },

  "a pipe that is taken apart": async (place) => {
    const reader = new PassThrough();
    const first = place.watch("first", new PassThrough(), STREAM);
    const second = place.watch("second", new PassThrough(), STREAM);
    reader.pipe(first);
    reader.pipe(second);
    first.resume();
    second.resume();
    reader.write("both");
    await new Promise((resolve) => place.timers.setImmediate(resolve));
    reader.unpipe(first);
    reader.end("one of them");
    await once(second, "close");
    place.note("first", "state", first.writableEnded, first.destroyed);
  },

  "a pipeline whose middle fails": async (place) => {
    const fails = new Transform({
      transform(_chunk, _encoding, done) {
        done(new Error("no more"));
      },
    });
    const writer = place.watch("writer", new PassThrough(), STREAM);
    const reader = place.watch("reader", Readable.from(["a", "b"]), "end error close");
    await pipeline(reader, fails, writer).catch((error: unknown) => place.note("pipeline", "failed", error));
    await closed(reader);
    place.note("writer", "state", writer.destroyed, reader.destroyed);
  },

  "a pipeline that a signal ends": async (place) => {
    const controller = new AbortController();
    const reader = new Readable({ read() {} });
    reader.push("a");
    const writer = place.watch("writer", sink(place, "writer", 1, place), STREAM);
    place.timers.setTimeout(() => controller.abort(), 20);
    await pipeline(reader, writer, controller).catch((error: unknown) =>
      place.note("pipeline", "failed", error),
    );
  },

  "who is told that it is over": async ({ note }) => {
    const ends = (name: string, stream: Duplex): Promise<void> =>
      new Promise((resolve) => {
        finished(stream, (error) => {
          note(name, "over", error);
          resolve();
        });
      });
    const [good, cut] = [new PassThrough(), new PassThrough()];
    const all = [ends("good", good), ends("cut", cut)];
    good.resume().end("x");
    cut.write("x");
    cut.destroy();
    await Promise.all(all);
  },

  "a loop that is left early": async (place) => {
    const reader = place.watch("reader", Readable.from(["a", "b", "c"]), "end error close");
    for await (const part of reader) {
      place.note("reader", "part", part);
      if (part === "b") break;
    }
    await closed(reader);
    place.note("reader", "state", reader.destroyed, reader.readableEnded);
  },

  "compression in pieces": async (place) => {
    const zip = place.watch("zip", createGzip(), STREAM);
    const parts: Buffer[] = [];
    zip.on("data", (part: Buffer) => parts.push(part));
    for (let i = 0; i < 5; i++) zip.write("again and ".repeat(1000));
    zip.flush(() => place.note("zip", "flushed"));
    zip.end();
    await once(zip, "close");
    place.note("zip", "bytes", gunzipSync(Buffer.concat(parts)).length, zip.bytesWritten);
  },

  "compression beside timers": async ({ note, timers }) => {
    // Only from the poll phase does an immediate come before the next result of a thread, however quick that
    // is.
    await new Promise((resolve) => gzip("first", resolve));
    timers.setImmediate(() => note("order", "immediate"));
    process.nextTick(() => note("order", "tick"));
    await new Promise<void>((resolve) => {
      gzip("text", (error, bytes) => resolve(note("order", "zipped", error, gunzipSync(bytes))));
      note("order", "asked");
    });
  },

  "bytes that are no gzip": async (place) => {
    const unzip = place.watch("unzip", createGunzip(), STREAM);
    unzip.end("this is no gzip");
    await new Promise((resolve) => unzip.once("close", resolve));
  },

  "a pipeline over a connection": async (place) => {
    let isRead: Promise<unknown> = Promise.resolve();
    await talk(
      place,
      { allowHalfOpen: true },
      (socket) => {
        socket.removeAllListeners("data");
        pipeline(socket, createGunzip(), upper(), createGzip(), socket).then(
          () => place.note("server", "is through"),
          (error: unknown) => place.note("server", "failed", error),
        );
      },
      (client) => {
        client.removeAllListeners("data");
        const zip = createGzip();
        zip.pipe(client);
        zip.end("quiet words ".repeat(3));
        const text = place.watch("text", client.pipe(createGunzip()).setEncoding("utf8"), "data end");
        isRead = once(text, "end");
      },
    );
    await isRead;
  },

  "lines that come over a connection": (place) =>
    talk(
      place,
      {},
      (socket) => {
        socket.removeAllListeners("data");
        const lines = createInterface({ input: socket });
        lines.on("line", (line) => place.note("server", "line", line));
        lines.on("close", () => place.note("server", "no more lines"));
      },
      (client) => {
        client.write("one\ntw");
        client.on("connect", () => client.end("o\r\nthree"));
      },
    ),

  "the end of a line that comes in two parts": async ({ note, timers }) => {
    for (const crlfDelay of [100, Infinity]) {
      const input = new PassThrough();
      const lines = createInterface({ input, crlfDelay }).on("line", (line) => note("reader", "line", line));
      input.write("one\r");
      await new Promise((resolve) => timers.setTimeout(resolve, 150));
      input.end("\ntwo\n");
      await once(lines, "close");
    }
  },

  "two halves in one": async (place) => {
    const both = Duplex.from({ readable: Readable.from(["r"]), writable: new PassThrough().resume() });
    place.watch("both", both, "data end finish close error");
    both.end("w");
    await once(both, "close");
  },
};
