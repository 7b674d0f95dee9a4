/**
 * A broker for AMQP 0-9-1 that only knows how many messages a queue has. What frames mean, amqplib has tables
 * for.
 */
import { createServer } from "node:net";
import defs from "./node_modules/amqplib-2.4.4/lib/defs.js";

const [METHOD, HEARTBEAT, FRAME_END, PROTOCOL_BYTES] = [1, 8, 206, 8];

const answers = {
  [defs.ConnectionStartOk]: [defs.ConnectionTune, { channelMax: 9, frameMax: 4096, heartbeat: 5 }],
  [defs.ConnectionOpen]: [defs.ConnectionOpenOk, { knownHosts: "" }],
  [defs.ConnectionClose]: [defs.ConnectionCloseOk, {}],
  [defs.ChannelOpen]: [defs.ChannelOpenOk, { channelId: Buffer.alloc(0) }],
  [defs.ChannelClose]: [defs.ChannelCloseOk, {}],
  [defs.QueueDeclare]: [defs.QueueDeclareOk, { queue: "tasks", messageCount: 7, consumerCount: 0 }],
};

createServer((socket) => {
  let waiting = Buffer.alloc(0);
  let isGreeted = false;
  const send = (channel, [method, fields]) => socket.write(defs.encodeMethod(method, channel, fields));

  socket.on("error", () => {});
  socket.on("data", (bytes) => {
    waiting = Buffer.concat([waiting, bytes]);
    if (!isGreeted && waiting.length >= PROTOCOL_BYTES) {
      isGreeted = true;
      waiting = waiting.subarray(PROTOCOL_BYTES);
      const offers = { mechanisms: Buffer.from("PLAIN"), locales: Buffer.from("en_US") };
      send(0, [defs.ConnectionStart, { versionMajor: 0, versionMinor: 9, serverProperties: {}, ...offers }]);
    }
    while (waiting.length >= 8 && waiting.length >= waiting.readUInt32BE(3) + 8) {
      const end = waiting.readUInt32BE(3) + 8;
      const frame = waiting.subarray(0, end);
      waiting = waiting.subarray(end);
      if (frame[0] === HEARTBEAT) socket.write(Buffer.of(HEARTBEAT, 0, 0, 0, 0, 0, 0, FRAME_END));
      const answer = frame[0] === METHOD ? answers[frame.readUInt32BE(7)] : undefined;
      if (answer !== undefined) send(frame.readUInt16BE(1), answer);
    }
  });
}).listen(5672);
