/** MongoDB's wire protocol: `OP_MSG`, the `OP_QUERY` of the handshake, and compression with zlib. */
import { deserialize, EJSON, serialize } from "bson";
import type { CallAnswer, DatabaseAction } from "../../../engine/contract/call.ts";
import type { Input, Reading } from "../../../engine/wire/input.ts";
import {
  type Decoder,
  type PendingCall,
  failure,
  housekeeping,
  type Request,
  type Substituter,
  success,
} from "../../wire/decoder.ts";
import { ROWS_MAX } from "../../wire/values.ts";
import {
  COMMAND_NAME_AT,
  FLAG,
  HEAD_BYTES,
  HEADER_BYTES,
  isOneOpMsg,
  OP,
  opMsg,
  opOf,
  parseMessage,
  readMongodb,
  uncompressed,
} from "./wire.ts";

type Document = Record<string, unknown>;
const HOUSEKEEPING = /^(?:hello|ismaster|ping|sasl\w+|authenticate|buildinfo|endsessions|killcursors)$/i;
const READS = /^(?:find|aggregate|count|distinct|getMore|list\w+)$/;
/** Fields that drivers and servers add to every message. */
const ENVELOPE =
  /^(?:\$\w+|lsid|txnNumber|autocommit|startTransaction|ordered|operationTime|opTime|electionId|ok)$/;

export const isMongodb = (first: Buffer): boolean =>
  first.length >= HEADER_BYTES && first.readInt32LE(8) === 0 && [OP.query, OP.message].includes(opOf(first));

interface Message {
  readonly id: number;
  readonly responseTo: number;
  readonly flags: number;
  readonly document: Document;
}

export const decodeMongodb: Decoder = (conversation) => {
  conversation.substituter = failMongodb;
  const waiting = new Map<number, { readonly exchange: PendingCall; readonly request: Request }>();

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
  const message = uncompressed(yield* readMongodb(input));
  const { flags, body, sequences } = parseMessage(message, (bytes) =>
    deserialize(bytes, { bsonRegExp: true }),
  );
  return {
    id: message.readInt32LE(4),
    responseTo: message.readInt32LE(8),
    flags,
    document: { ...body, ...sequences },
  };
}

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

/**
 * `n` counts the documents that a write has matched or inserted. `findAndModify` reports it in
 * `lastErrorObject`.
 */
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

/**
 * Injects an error: misspells the command so that the server rejects it, and replaces the response. MongoDB's
 * own fail points would require test mode.
 */
const failMongodb: Substituter = (bytes, _error, { transaction }) => {
  if (!isOneOpMsg(bytes) || bytes[HEAD_BYTES - 1] !== 0) return null;
  const request = Buffer.from(bytes);
  request.write("x", COMMAND_NAME_AT);
  const error =
    transaction === undefined
      ? { code: 11_601, codeName: "Interrupted", errmsg: "operation was interrupted" }
      : {
          code: 112,
          codeName: "WriteConflict",
          errmsg: "Write conflict during plan execution and yielding is disabled.",
          errorLabels: ["TransientTransactionError"],
        };
  const answer = opMsg(serialize({ ok: 0, ...error }));
  answer.writeInt32LE(bytes.readInt32LE(4), 8);
  return { request, answer };
};
