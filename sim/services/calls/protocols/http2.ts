/** HTTP/2 (RFC 9113). Each stream that the client opens is a call. */
import type { Decoder, PendingCall, Side } from "../../wire/decoder.ts";
import type { Input, Reading } from "../../../engine/wire/input.ts";
import { grpcAnswer, grpcRequest, isGrpc } from "./grpc.ts";
import { createHeaderDecoder } from "./hpack.ts";
import { httpAnswer, HttpMessage, httpRequest } from "./http-messages.ts";

const PREFACE_BYTES = 24;
const TYPE = { data: 0, headers: 1, reset: 3, pushPromise: 5 };
const FLAG = { endStream: 1, endHeaders: 4, padded: 8, priority: 32 };

interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly id: number;
  readonly payload: Buffer;
}

type Stream = Readonly<Record<Side, HttpMessage>>;

export const decodeHttp2: Decoder = (conversation) => {
  const streams = new Map<number, Stream>();
  /**
   * The calls by stream id. They are kept after their stream ends, because a client may cancel while the
   * response is in flight.
   */
  const exchanges = new Map<number, PendingCall>();
  let lastId = 0;

  function report(side: Side, { client, server }: Stream, { id, flags }: Frame): void {
    const exchange = exchanges.get(id);
    if (side === "server") {
      const isOver = (flags & FLAG.endStream) !== 0;
      exchange?.answer(
        isGrpc(server) ? grpcAnswer(server) : httpAnswer(server, conversation.needsContent),
        !isOver,
      );
      if (isOver) streams.delete(id);
      return;
    }
    const request = {
      ...(isGrpc(client) ? grpcRequest(client) : httpRequest("http2", client, conversation.needsContent)),
      stream: id,
    };
    if (exchange !== undefined) exchange.extend(request);
    else exchanges.set(id, conversation.ask(request));
  }

  function* read(side: Side): Reading {
    const input = conversation[side];
    const decodeHeaders = createHeaderDecoder();
    if (side === "client") yield* input.take(PREFACE_BYTES);
    for (;;) {
      const frame = yield* readFrame(input);
      const { type, id, payload } = frame;
      if (side === "client" && type === TYPE.headers && id > lastId) {
        streams.set((lastId = id), { client: new HttpMessage(), server: new HttpMessage() });
      }
      const hasHeaders = type === TYPE.headers || type === TYPE.pushPromise;
      const headers = hasHeaders ? decodeHeaders(yield* readBlock(input, frame)) : [];
      const stream = streams.get(id);
      if (type === TYPE.reset && (side === "client" || stream !== undefined)) {
        exchanges.get(id)?.cancel(side, `RST_STREAM ${payload.readUInt32BE()}`);
      }
      if (stream === undefined || type > TYPE.headers) continue;
      if (type === TYPE.data) stream[side].body.add(unpadded(frame));
      else stream[side].addHeaders(headers);
      report(side, stream, frame);
    }
  }

  return { client: read("client"), server: read("server") };
};

function* readFrame(input: Input): Reading<Frame> {
  const head = yield* input.take(9);
  const payload = yield* input.take(head.readUIntBE(0, 3));
  return { type: head.readUInt8(3), flags: head.readUInt8(4), id: head.readUInt32BE(5), payload };
}

function unpadded({ flags, payload }: Frame): Buffer {
  return flags & FLAG.padded ? payload.subarray(1, payload.length - payload.readUInt8()) : payload;
}

/** Reads the compressed header block from a frame and its CONTINUATION frames. */
function* readBlock(input: Input, first: Frame): Reading<Buffer> {
  const priorityBytes = first.flags & FLAG.priority ? 5 : 0;
  const skippedBytes = first.type === TYPE.pushPromise ? 4 : priorityBytes;
  const parts = [unpadded(first).subarray(skippedBytes)];
  for (let frame = first; (frame.flags & FLAG.endHeaders) === 0; parts.push(frame.payload))
    frame = yield* readFrame(input);
  return Buffer.concat(parts);
}
