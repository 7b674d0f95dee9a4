/**
 * A policy's own state in the write-ahead log. The unnamed value is part of every entry with the node's
 * state, so keep it small: a term, a vote, a view. Each named value has entries of its own.
 */
import { InvalidArgumentError } from "../../base/errors.ts";
import type { Json } from "../../base/messages.ts";
import { jsonOf } from "../store/whole-json.ts";
import type { PolicyLog } from "./durable-log.ts";
import type { RecordLog, WriteEnd } from "./record-log.ts";

/** One JSON value that survives a crash if the node has a journal. */
export interface DurableValue {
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

export interface DurableState extends DurableValue {
  /**
   * Returns a further value, which is saved without rewriting the others. Reading its `value` makes a copy,
   * and saving null removes it. A name has 1 to 128 printable ASCII characters.
   */
  named(name: string): DurableValue;
}

export class LoggedState implements DurableState {
  value: Json;
  /** The JSON of `value`, as it is written to the log. */
  text: string | undefined;
  revision = 0;
  private readonly log: Pick<RecordLog, "keepLife"> | null;
  private readonly policyLog: PolicyLog;

  constructor(log: Pick<RecordLog, "keepLife"> | null, text: string | undefined, policyLog: PolicyLog) {
    this.policyLog = policyLog;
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

  named(name: string): DurableValue {
    if (typeof name !== "string" || !/^[ -~]{1,128}$/.test(name)) {
      const expected = "expected a name of 1 to 128 printable ASCII characters";
      throw new InvalidArgumentError(
        "invalid-value",
        `kit.durable.named: ${expected}, got ${JSON.stringify(name)}`,
      );
    }
    const { entries, writer } = this.policyLog;
    return {
      get value() {
        return JSON.parse(entries.values?.get(name)?.text ?? "null") as Json;
      },
      save(value, done) {
        const change = { name, text: jsonOf(value, "give `save` plain data") };
        entries.setValue(change);
        if (writer === null) done("kept");
        else writer.writeValue(change, done);
      },
    };
  }
}
