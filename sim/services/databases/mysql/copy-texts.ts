/** Extracts the text from a MySQL copy, so that it can be replaced by pseudonyms. */
import { readHex, readValue, split, type TextSink, withoutEscapes } from "../privacy/copy-texts.ts";
import { END_OF_STATEMENT } from "./load-copy.ts";

export function readMysqlTexts(body: Buffer, sink: TextSink): void {
  for (const statement of split(body, END_OF_STATEMENT)) {
    if (!statement.startsWith("INSERT INTO ")) {
      sink.schema(statement);
      continue;
    }
    const rows = statement.slice(statement.indexOf("`) VALUES "));
    for (const [whole, hex, text] of rows.matchAll(/x'(\w*)'|'([^']*(?:''[^']*)*)'|[\d.]+/g))
      if (hex === undefined) readValue(withoutEscapes(text ?? whole).replaceAll("''", "'"), sink);
      else readHex(hex, sink);
  }
}
