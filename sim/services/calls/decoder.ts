/** What a decoder of one protocol gets and gives. It knows nothing of time, machines or source lines. */
import type {
  CallAccess,
  CallAnswer,
  CallMessage,
  CallProtocol,
  DatabaseAction,
} from "../../engine/contract/call.ts";
import type { Secrets } from "../../engine/text/secrets.ts";
import type { Input, Reading } from "../../engine/wire/input.ts";
import type { BackendError } from "../../engine/world/moments.ts";

export type Side = "client" | "server";

export interface Request extends CallMessage {
  readonly protocol: CallProtocol;
  readonly kind: string;
  readonly access?: CallAccess;
  readonly isHousekeeping?: boolean;
  /** The server recognizes a repeat of it. */
  readonly isDeduplicated?: boolean;
  readonly action?: DatabaseAction | undefined;
  /** Names a transaction that is not bound to a connection. */
  readonly transaction?: string | undefined;
  /** Of HTTP/2. */
  readonly stream?: number;
}

/** A call under way. A message ends where its `Input` stands when the decoder reports it. */
export interface Exchange {
  /** More of the request was written. */
  extend(request: Request): void;
  /** @param isPartial true if more of it is to come */
  answer(answer: CallAnswer, isPartial?: boolean): void;
  /** One side has broken off this call, and keeps the connection. */
  cancel(by: Side, problem: string): void;
}

/** What a server gets in place of a request that is to fail. */
interface Substitute {
  readonly request: Buffer;
  /** For a server that cannot be asked for an error: what takes the place of its next write. */
  readonly answer?: Buffer;
}

/** @param bytes end with the request's last message @returns null if they do not hold all of it */
export type Substituter = (bytes: Buffer, error: BackendError, request: Request) => Substitute | null;

export interface Conversation extends Readonly<Record<Side, Input>> {
  readonly secrets: Secrets;
  /**
   * False if only aimed faults listen. They need the kind of a call, so bodies, headers and rows are left out. A decoder must learn the
   * same secrets either way, since the names of steps are without them.
   */
  readonly needsContent: boolean;
  /** The decoder of a database sets it. */
  substituter?: Substituter;
  /** A decoder that unmasks or decompresses messages adds them here, so that they can be selected by their content. */
  payloads?: Buffer[];
  /** The client has written a request, or its head. */
  ask(request: Request): Exchange;
  /** A side has written a message that needs no answer. */
  oneWay(from: Side, message: Request): void;
}

/** If a side throws, the rest of the connection is shown as bytes. */
export type Decoder = (conversation: Conversation) => Readonly<Record<Side, Reading>>;

export const housekeeping = (protocol: CallProtocol, kind: string, summary = kind): Request => ({
  protocol,
  kind,
  summary,
  isHousekeeping: true,
});

export const success = (status: string, summary = status): CallAnswer => ({
  status,
  summary,
  isError: false,
});

/** A success whose summary is its body. */
export const withBody = (status: string, body: string): CallAnswer => ({
  status,
  summary: body,
  isError: false,
  body,
});

export const failure = (status: string, text: string): CallAnswer => ({
  status,
  summary: `${status} ${text}`,
  isError: true,
});
