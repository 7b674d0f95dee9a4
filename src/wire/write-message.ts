/** Writes messages, field by field, in the order in which `read-message.ts` reads them. */
import { writeHeldVersions, writeVersion } from "./fields.ts";
import { writeKnown } from "./known-incarnations.ts";
import type { FrameWriter } from "./frame-writer.ts";
import { isReply, type Message, type ReplyMessage, type RequestMessage } from "../base/messages.ts";
import { writeConfiguration, writeMaybeConfiguration, writeVotes } from "./membership-codec.ts";
import { writeMaybeRecord, writeRecord } from "./record-codec.ts";
import { writePullCounter } from "./pull-counter.ts";
import { writeStoreEnd } from "./store-end.ts";
import { writeBranches, writeRanges } from "./tree-codec.ts";
import { TYPE_BYTES } from "./type-bytes.ts";

export function writeMessage(writer: FrameWriter, message: Message): void {
  writer.byte(TYPE_BYTES[message.type]);
  writer.varint(message.incarnation);
  writer.varint(message.request);
  if (isReply(message)) writeReply(writer, message);
  else writeRequest(writer, message);
}

function writeRequest(writer: FrameWriter, message: RequestMessage): void {
  switch (message.type) {
    case "read":
      writer.text(message.key);
      writer.byte(message.wants === "record" ? 1 : 0);
      break;
    case "store":
      writeRecord(writer, message.record);
      break;
    case "erase":
      writer.text(message.key);
      break;
    case "ping":
      break;
    case "tree":
      writeRanges(writer, message.ranges);
      break;
    case "fetch":
      writer.varint(message.keys.length);
      for (const key of message.keys) writer.text(key);
      break;
    case "pull":
      writeMaybeText(writer, message.after);
      writeMaybeText(writer, message.upTo);
      writeHeldVersions(writer, message.held);
      break;
    case "settle":
      writer.varint(message.records.length);
      for (const record of message.records) writeRecord(writer, record);
      break;
    case "forget":
      writeHeldVersions(writer, message.held);
      break;
    case "inform":
      writeConfiguration(writer, message.configuration);
      break;
    case "vote":
      writer.varint(message.epoch);
      writeVersion(writer, message.ballot);
      writeMaybeConfiguration(writer, message.configuration);
      break;
    case "take-over":
      writer.varint(message.epoch);
      break;
    case "watch":
      writer.text(message.key);
      writeVersion(writer, message.version);
      break;
    case "renew":
      break;
    case "invalidate":
      writer.varint(message.holder);
      writer.varint(message.channel);
      writer.varint(message.sequence);
      writer.text(message.key);
      break;
    case "policy":
      writer.text(message.kind);
      writer.text(message.key);
      writeMaybeRecord(writer, message.record);
      writer.text(JSON.stringify(message.body));
      if (message.records === undefined || message.records.length === 0) break;
      writer.varint(message.records.length);
      for (const record of message.records) writeRecord(writer, record);
      break;
  }
}

function writeReply(writer: FrameWriter, message: ReplyMessage): void {
  writer.varint(message.requester);
  writeKnown(writer, message.known);
  switch (message.type) {
    case "read-reply":
      writer.byte(message.isFull ? 1 : 0);
      if (message.record !== null) {
        writer.byte(2);
        writeRecord(writer, message.record);
      } else if (message.version !== null) {
        writer.byte(1);
        writeVersion(writer, message.version);
      } else writer.byte(0);
      break;
    case "store-reply":
      writeStoreEnd(writer, message);
      break;
    case "pong":
      break;
    case "tree-reply":
      writeBranches(writer, message.branches);
      break;
    case "pull-reply":
      writer.varint(message.missing.length);
      for (const node of message.missing) writer.text(node);
      writeMaybeText(writer, message.coveredTo);
      writer.varint(message.records.length);
      for (const record of message.records) writeRecord(writer, record);
      writeVotes(writer, message.votes);
      writePullCounter(writer, message);
      break;
    case "settle-reply":
      writer.varint(message.refused.length);
      for (const key of message.refused) writer.text(key);
      break;
    case "vote-reply":
      writer.byte(message.isGranted ? 1 : 0);
      writeVotes(writer, message.votes);
      break;
    case "configuration":
      writeConfiguration(writer, message.configuration);
      break;
    case "watch-reply":
      writer.varint(message.channel);
      writer.varint(message.sequence);
      writer.byte(message.isWatched ? 1 : 0);
      writer.byte(message.remainingMs === null ? 0 : 1);
      if (message.remainingMs !== null) writer.float64(message.remainingMs);
      break;
    case "renew-reply":
      writer.varint(message.channel);
      writer.varint(message.sequence);
      break;
    case "policy-reply":
      writeMaybeRecord(writer, message.record);
      writer.text(JSON.stringify(message.body));
      break;
  }
}

function writeMaybeText(writer: FrameWriter, value: string | null): void {
  writer.byte(value === null ? 0 : 1);
  if (value !== null) writer.text(value);
}
