/** Extracts the text from a PostgreSQL copy, so that it can be replaced by pseudonyms. */
import { readHex, readValue, split, type TextSink, withoutEscapes } from "../privacy/copy-texts.ts";

export function readPostgresTexts(body: Buffer, sink: TextSink): void {
  let isInRows = false;
  for (const line of split(body, "\n")) {
    if (isInRows && line !== "\\.") {
      for (const cell of line.split("\t").map(withoutEscapes))
        if (cell.startsWith("\\x")) readHex(cell.slice(2), sink);
        else readValue(cell, sink);
      continue;
    }
    isInRows = /^COPY .* FROM stdin;$/.test(line);
    const [, largeObject] = /^SELECT pg_catalog\.lo_from_bytea\(\d+, decode\('(\w*)/.exec(line) ?? [];
    if (largeObject === undefined) sink.schema(line);
    else readHex(largeObject, sink);
  }
}
