import type { Message } from "../../../src/base/messages.ts";
import type { SystemEvent } from "../../engine/contract/system.ts";
import { briefData } from "../../campaign/explain/brief-data.ts";
import { counted } from "../../engine/check/wording.ts";

/**
 * Describes the cache's messages and events in plain words, for failure explanations. A policy's own messages
 * are described by their kind.
 */

type Data = Readonly<Record<string, unknown>>;

/**
 * Returns the rest of a sentence that starts with "n2 receives from n1" or "n2", or null for an event that is
 * not worth showing.
 */
export function describeCacheEvent(event: SystemEvent): string | null {
  const data = fieldsOf(event.data);
  if (data["garbage"] !== undefined) return "a message that is too damaged to read";
  const known: Readonly<Record<string, Words>> = event.kind === "message" ? MESSAGES : EVENTS;
  const type = String(data["type"]);
  const words = Object.hasOwn(known, type) ? known[type] : undefined;
  if (words !== undefined) return words(data);
  return event.kind === "message" ? `a message "${type}"` : null;
}

type Words = (data: Data) => string | null;

const nothing: Words = () => null;

const MESSAGES: Readonly<Record<Message["type"], Words>> = {
  read: ({ key, wants }) =>
    `a read request for ${wants === "version" ? "the version of " : ""}${String(key)}`,
  "read-reply": ({ record, version }) => {
    if (record !== null && record !== undefined) return `a read response with ${recordText(record)}`;
    return version === null ? "a read response with no record" : "a read response with a version only";
  },
  store: ({ record }) => `a request to store ${recordText(record)}`,
  "store-reply": ({ isStored, isAhead }) =>
    isStored === true
      ? "a write acknowledgement"
      : `a write rejection: ${isAhead === true ? "the timestamp is too far ahead of the replica's clock" : "the replica is full"}`,
  erase: ({ key }) => `a request to erase ${String(key)}`,
  ping: () => "a ping",
  pong: () => "a ping response",
  tree: nothing,
  "tree-reply": nothing,
  fetch: ({ keys }) => `a request for the records of ${Array.isArray(keys) ? keys.join(", ") : "some keys"}`,
  pull: () => "a catch-up request",
  "pull-reply": ({ records }) =>
    `a catch-up response with ${counted(Array.isArray(records) ? records.length : 0, "record")}`,
  watch: ({ key }) => `a request to watch ${String(key)} for changes, for the sender's near cache`,
  "watch-reply": ({ isWatched, remainingMs }) =>
    `a watch response: the near copy may ${isWatched === true && typeof remainingMs === "number" ? "" : "not "}be served`,
  renew: () => "a request to renew the sender's near copies",
  "renew-reply": ({ sequence }) =>
    `a renewal response: ${counted(Number(sequence), "invalidation")} sent so far`,
  invalidate: ({ key }) => `an invalidation of the near copy of ${String(key)}`,
  inform: ({ configuration }) => `an announcement of the membership of ${epochText(configuration)}`,
  vote: ({ epoch, configuration }) =>
    configuration === null
      ? `a Paxos prepare request for the membership after epoch ${String(epoch)}`
      : `a Paxos accept request for the membership of ${epochText(configuration)}`,
  "vote-reply": ({ isGranted }) => `a membership vote: ${isGranted === true ? "granted" : "rejected"}`,
  "take-over": ({ epoch }) =>
    `a request to copy keys from the old members, for the membership after epoch ${String(epoch)}`,
  configuration: ({ configuration }) =>
    `a response that the sender uses the membership of ${epochText(configuration)}`,
  settle: ({ records }) => `a request to store tombstones for ${listedKeys(records)}`,
  "settle-reply": ({ refused }) =>
    Array.isArray(refused) && refused.length > 0
      ? `a rejection of the tombstones for ${refused.join(", ")}`
      : "an acknowledgement of the tombstones",
  forget: ({ held }) =>
    `permission to drop the tombstones for ${listedKeys(held)}, which every replica has acknowledged`,
  policy: ({ kind, key, body, record }) =>
    `"${String(kind)}"${key === "" ? "" : ` for ${String(key)}`}${contentText(body, record)}`,
  "policy-reply": ({ body, record }) => `the reply${contentText(body, record)}`,
};

/** Describes the body and the record of a policy-specific message. */
function contentText(body: unknown = null, record: unknown = null): string {
  return (
    (body === null ? "" : ` ${briefData(body)}`) + (record === null ? "" : `, with ${recordText(record)}`)
  );
}

const EVENTS: Readonly<Record<string, Words>> = {
  "cache.get.hit": ({ source }) =>
    source === "local" ? "returns a value from its own store" : "returns a value read from another node",
  "cache.get.miss": () => "returns a miss",
  "cache.get.error": ({ error }) => `cannot read: ${String(error)}`,
  "cache.set.error": ({ error }) => `cannot write: ${String(error)}`,
  "cache.delete.error": ({ error }) => `cannot delete: ${String(error)}`,
  "cache.replication.failure": ({ nodeId, error }) =>
    `fails to replicate to ${String(nodeId)}: ${String(error)}`,
  "cache.node.failed": ({ error }) => `shuts down, because ${String(error)}`,
  "cache.node.incompatible": ({ nodeId, error }) =>
    `reports that ${String(nodeId)} is incompatible: ${String(error)}`,
  "cache.disk.error": ({ error }) => `gets a disk error: ${String(error)}`,
  "cache.disk.opened": ({ found, records }) =>
    found === "none"
      ? "finds no write-ahead log"
      : `recovers ${counted(Number(records), "record")} from its ${found === "whole" ? "intact" : "damaged"} write-ahead log`,
};

function epochText(configuration: unknown): string {
  return `epoch ${String(fieldsOf(configuration)["epoch"])}`;
}

/** Lists the keys of records or version entries. A trace stores a version entry as "KEY VERSION". */
function listedKeys(entries: unknown): string {
  const keys = (Array.isArray(entries) ? entries : []).flatMap((entry: unknown) => {
    if (typeof entry === "string") return [entry.replace(/ \S+$/, "")];
    const { key } = fieldsOf(entry);
    return typeof key === "string" ? [key] : [];
  });
  return keys.length === 0 ? "nothing" : keys.join(", ");
}

function recordText(record: unknown): string {
  if (typeof record !== "object" || record === null) return "nothing";
  const { key, value } = record as Data;
  return value === null ? `a tombstone for ${String(key)}` : `${String(key)} = ${valueText(value)}`;
}

/** Formats a stored JSON value, without the quotes if it is a simple string. */
export function valueText(value: unknown): string {
  // Large values are padded with thousands of dots, which would fill the screen.
  return String(value)
    .replace(/^=(".*")\.*$/, "$1")
    .replace(/^"([\w:.-]*)"$/, "$1");
}

function fieldsOf(value: unknown): Data {
  return typeof value === "object" && value !== null ? (value as Data) : {};
}
