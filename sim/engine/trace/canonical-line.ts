import type { TraceEvent } from "../kernel/trace-sink.ts";

/**
 * The line that represents an event in trace files and in the hash. Its keys have a fixed order, and so have
 * those of `data`, because the code that records an event always writes them in the same order.
 *
 * It never throws, because recording a run must not change it.
 */
export function canonicalLine({ index, timeUs, machine, kind, cause, activity, data }: TraceEvent): string {
  const event = { index, timeUs, machine, kind, cause, activity, data };
  try {
    return JSON.stringify(event);
  } catch {
    // `JSON.stringify` failed because `data` has a bigint or a circular reference, so write a placeholder
    // instead.
    return JSON.stringify({ ...event, data: "cannot be written as JSON" });
  }
}

/** Returns a faster equivalent of `canonicalLine` for the consecutive events of one run. */
export function createLineWriter(): (event: TraceEvent) => string {
  const writePieces = createPieceWriter();
  return (event) => {
    const pieces: LinePiece[] = [];
    writePieces(event, pieces);
    return pieces.join("");
  };
}

/** A part of a line. Numbers are converted to text. */
export type LinePiece = string | number;

/**
 * How many serialized messages are kept. A message is usually received within this many others, and keeping
 * more would waste memory.
 */
const MESSAGES_KEPT = 256;

/**
 * Appends the pieces of an event's line. Joining the pieces of many lines at once is several times as fast as
 * `canonicalLine`. Many events also share pieces, such as names and the description of a message, which is
 * the largest part of a trace.
 */
export function createPieceWriter(): (event: TraceEvent, pieces: LinePiece[]) => void {
  const places = new Map<string | null, Map<string, string>>();
  const peerTexts = { from: new Map<string, string>(), to: new Map<string, string>() };
  const messages = new Map<object, string>();
  let activity: string | null = null;
  let activityText = "";

  return (event, pieces) => {
    const { index, timeUs, machine, kind, cause, data } = event;
    if (typeof data !== "object" || data === null || "toJSON" in data) {
      pieces.push(canonicalLine(event));
      return;
    }
    const length = pieces.length;
    if (event.activity !== activity) {
      ({ activity } = event);
      activityText = `,"activity":${JSON.stringify(activity)},"data":`;
    }
    pieces.push('{"index":', index, ',"timeUs":', timeUs, placeText(machine, kind), cause, activityText);
    try {
      const peerMessage = peerMessageOf(data);
      if (peerMessage === null) pieces.push(JSON.stringify(data), "}");
      else pieces.push(peerText(peerMessage), messageText(peerMessage.message), "}}");
    } catch {
      pieces.length = length;
      pieces.push(canonicalLine(event));
    }
  };

  function placeText(machine: string | null, kind: string): string {
    let kinds = places.get(machine);
    if (kinds === undefined) places.set(machine, (kinds = new Map()));
    let text = kinds.get(kind);
    if (text === undefined) {
      text = `,"machine":${JSON.stringify(machine)},"kind":${JSON.stringify(kind)},"cause":`;
      kinds.set(kind, text);
    }
    return text;
  }

  function peerText({ side, peer }: PeerMessage): string {
    let text = peerTexts[side].get(peer);
    if (text === undefined) {
      peerTexts[side].set(peer, (text = `{"${side}":${JSON.stringify(peer)},"message":`));
    }
    return text;
  }

  function messageText(message: object): string {
    let text = messages.get(message);
    if (text !== undefined) return text;
    text = JSON.stringify(message);
    messages.set(message, text);
    if (messages.size > MESSAGES_KEPT) {
      const [oldest] = messages.keys();
      if (oldest !== undefined) messages.delete(oldest);
    }
    return text;
  }
}

interface PeerMessage {
  readonly side: "from" | "to";
  readonly peer: string;
  readonly message: object;
}

/**
 * Returns the peer and the message, if the event's data consists of only these two fields. Otherwise null.
 */
function peerMessageOf(data: object): PeerMessage | null {
  const names = Object.keys(data);
  if (names.length !== 2 || names[1] !== "message") return null;
  const [side] = names;
  if (side !== "to" && side !== "from") return null;
  const { [side]: peer, message } = data as Record<string, unknown>;
  if (typeof peer !== "string" || typeof message !== "object" || message === null) return null;
  return "toJSON" in message ? null : { side, peer, message };
}
