/** Extracts the text from a MongoDB copy, so that it can be replaced by pseudonyms. */
import { readValue, type TextSink } from "../privacy/copy-texts.ts";
import { bson } from "./client.ts";
import { parseMessage } from "./wire.ts";

/** Splits length-prefixed MongoDB messages. A truncated one is ignored, since no server would load it. */
function* framesOf(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at + 4 <= bytes.length;) {
    const end = at + Math.max(4, bytes.readInt32LE(at));
    if (end > bytes.length) return;
    yield bytes.subarray(at, end);
    at = end;
  }
}

export function readMongodbTexts(body: Buffer, sink: TextSink): void {
  const { deserialize } = bson();
  const options = { bsonRegExp: true, validation: { utf8: false } };
  for (const message of framesOf(body)) {
    const { body: command, sequences } = parseMessage(message, (bytes) => bytes);
    sink.schema(JSON.stringify(deserialize(command, options)));
    for (const document of Object.values(sequences).flat())
      for (const [field, value] of Object.entries(deserialize(document, options))) {
        sink.schema(field);
        readValue(value, sink);
      }
  }
}
