/**
 * A policy's own state in the write-ahead log. It is written whole each time, so keep it small: a term, a
 * vote, a view.
 */
import type { Json } from "../../base/messages.ts";
import { jsonOf } from "../store/whole-json.ts";
import type { RecordLog, WriteEnd } from "./record-log.ts";

/** One JSON value that survives a crash if the node has a journal. */
export interface DurableState {
  /**
   * The last saved value, which may be from before a restart, or null if there is none. A node whose
   * write-ahead log is damaged may find an older value or none. In that case `catchUp.isDone()` is false.
   */
  readonly value: Json;
  /**
   * Replaces `value` at once, and calls back when it is synced (immediately without a log). Tell peers of it
   * only after `kept`.
   */
  save(value: Json, done: (end: WriteEnd) => void): void;
}

export class LoggedState implements DurableState {
  value: Json;
  /** The JSON of `value`, as it is written to the log. */
  text: string | undefined;
  revision = 0;
  private readonly log: Pick<RecordLog, "keepLife"> | null;

  constructor(log: Pick<RecordLog, "keepLife"> | null, text: string | undefined) {
    this.log = log;
    this.text = text;
    this.value = text === undefined ? null : (JSON.parse(text) as Json);
  }

  save(value: Json, done: (end: WriteEnd) => void): void {
    const text = value === null ? undefined : jsonOf(value, "give `durable.save` plain data");
    if (text !== this.text) this.revision++;
    this.text = text;
    this.value = value;
    if (this.log === null) done("kept");
    else this.log.keepLife(done);
  }
}
