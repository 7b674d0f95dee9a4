/** MongoDB's wire protocol: `OP_MSG`, the `OP_QUERY` of the handshake, and compression with zlib. */
import { inflateSync } from "node:zlib";
import { deserialize, EJSON } from "bson";
import type { CallAnswer, DatabaseAction } from "../../../engine/contract/call.ts";
import {
  type Decoder,
  type Exchange,
  failure,
  housekeeping,
  type Request,
  success,
} from "../../wire/decoder.ts";
import { Fields, type Input, type Reading } from "../../../engine/wire/input.ts";
import { ROWS_MAX } from "../../wire/values.ts";
import { failMongodb } from "../real-errors.ts";

type Document = Record<string, unknown>;

const OP = { reply: 1, query: 2004, compressed: 2012, message: 2013 };
const FLAG = { checksum: 1, moreToCome: 2 };
const HEADER_BYTES = 16;
const HOUSEKEEPING = /^(?:hello|ismaster|ping|sasl\w+|authenticate|buildinfo|endsessions|killcursors)$/i;
const READS = /^(?:find|aggregate|count|distinct|getMore|list\w+)$/;
/** Fields that drivers and servers add to every message. */
const ENVELOPE =
  /^(?:\$\w+|lsid|txnNumber|autocommit|startTransaction|ordered|operationTime|opTime|electionId|ok)$/;

export const isMongodb = (first: Buffer): boolean =>
  first.length >= HEADER_BYTES &&
  first.readInt32LE(8) === 0 &&
  [OP.query, OP.message].includes(first.readInt32LE(12));

interface Message {
  readonly id: number;
  readonly responseTo: number;
  readonly flags: number;
  readonly document: Document;
}

export const decodeMongodb: Decoder = (conversation) => {
  conversation.substituter = failMongodb;
  const waiting = new Map<number, { readonly exchange: Exchange; readonly request: Request }>();

  function* commands(): Reading {
    for (;;) {
      const { id, flags, document } = yield* readMessage(conversation.client);
      const request = commandOf(document);
      if (flags & FLAG.moreToCome) conversation.oneWay("client", request);
      else waiting.set(id, { request, exchange: conversation.ask(request) });
    }
  }

  function* replies(): Reading {
    for (;;) {
      const { responseTo, document } = yield* readMessage(conversation.server);
      const { exchange, request } = waiting.get(responseTo) ?? {};
      waiting.delete(responseTo);
      const answer = replyOf(document);
      // Omit the body of housekeeping replies, because login replies contain password proofs.
      exchange?.answer(request?.isHousekeeping === true && !answer.isError ? success("ok") : answer);
    }
  }

  return { client: commands(), server: replies() };
};

function* readMessage(input: Input): Reading<Message> {
  const head = yield* input.take(HEADER_BYTES);
  const fields = new Fields(yield* input.take(head.readInt32LE() - HEADER_BYTES));
  const ids = { id: head.readInt32LE(4), responseTo: head.readInt32LE(8) };
  let op = head.readInt32LE(12);
  if (op === OP.compressed) {
    op = fields.take(8).readInt32LE();
    if (fields.byte() !== 0) fields.rest = inflateSync(fields.rest);
  }
  const flags = fields.take(4).readInt32LE();
  if (op !== OP.message) {
    if (op === OP.query) fields.text();
    fields.take(op === OP.reply ? 16 : 8);
    return { ...ids, flags: 0, document: documentOf(fields) };
  }
  let body: Document = {};
  const sequences: Document = {};
  while (fields.rest.length > (flags & FLAG.checksum ? 4 : 0)) {
    if (fields.byte() === 0) body = documentOf(fields);
    else {
      const sequence = new Fields(fields.take(fields.rest.readInt32LE()).subarray(4));
      const list: Document[] = (sequences[sequence.text()] = []);
      while (sequence.rest.length > 0) list.push(documentOf(sequence));
    }
  }
  return { ...ids, flags, document: { ...body, ...sequences } };
}

const documentOf = (fields: Fields): Document =>
  deserialize(fields.take(fields.rest.readInt32LE()), { bsonRegExp: true });

const contentText = (entries: [string, unknown][]): string =>
  EJSON.stringify(Object.fromEntries(entries.filter(([name]) => !ENVELOPE.test(name))));

function commandOf(document: Document): Request {
  const [[name, target] = ["", null], ...rest] = Object.entries(document);
  if (HOUSEKEEPING.test(name)) return housekeeping("mongodb", name);
  const collections = [target, document["collection"]].filter((each) => typeof each === "string");
  const [kind, body] = [[name, ...collections].join(" "), contentText(rest)];
  return {
    protocol: "mongodb",
    kind,
    summary: body === "{}" ? kind : `${kind} ${body}`,
    body,
    access: READS.test(name) ? { reads: collections, writes: [] } : { reads: [], writes: collections },
    action: actionOf(name, document),
    isDeduplicated: "txnNumber" in document && document["autocommit"] !== false,
    transaction:
      document["autocommit"] === false
        ? EJSON.stringify([document["lsid"], document["txnNumber"]])
        : undefined,
  };
}

function actionOf(name: string, command: Document): DatabaseAction {
  if (name === "commitTransaction") return { isControl: true, ends: "commit" };
  if (name === "abortTransaction") return { isControl: true, ends: "rollback" };
  if (name === "insert" || name === "delete") return { write: name };
  if (name !== "update" && name.toLowerCase() !== "findandmodify") return {};
  if (command["remove"] === true) return { write: "delete" };
  const updates = Array.isArray(command["updates"]) ? (command["updates"] as Document[]) : [command];
  return { write: updates.some(({ upsert }) => upsert === true) ? "upsert" : "update" };
}

/** `n` counts the documents that a write has matched or inserted. `findAndModify` reports it in `lastErrorObject`. */
function noChangeIn(reply: Document): Pick<CallAnswer, "noChange"> {
  const { n, nModified, upserted } = (reply["lastErrorObject"] ?? reply) as Document;
  if (n === 0) return { noChange: "no-match" };
  return nModified === 0 && upserted === undefined ? { noChange: "same-values" } : {};
}

function replyOf(document: Document): CallAnswer {
  const { ok, writeErrors, writeConcernError, cursor } = document as {
    readonly ok?: number;
    readonly writeErrors?: Document[];
    readonly writeConcernError?: Document;
    readonly cursor?: Record<string, Document[]>;
  };
  const error = ok === 0 ? document : (writeErrors?.[0] ?? writeConcernError);
  if (error !== undefined) return failure(String(error["code"]), String(error["errmsg"]));
  const batch = cursor?.["firstBatch"] ?? cursor?.["nextBatch"];
  const body =
    batch === undefined
      ? contentText(Object.entries(document))
      : EJSON.stringify(batch.slice(0, ROWS_MAX)) + (batch.length > ROWS_MAX ? "…" : "");
  return { ...success("ok", body === "{}" ? "ok" : body), body, ...noChangeIn(document) };
}
