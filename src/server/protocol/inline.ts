/** Parses inline commands, as typed into telnet: words separated by spaces, optionally quoted. */
import { type Text, textOf } from "../text.ts";
import { ProtocolError } from "./protocol-error.ts";

const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", b: "\b", a: "\u0007" };

export function splitInline(line: Buffer): Text[] {
  // Latin-1 maps each byte to one character.
  const text = line.toString("latin1");
  const words: Text[] = [];
  let at = 0;
  for (;;) {
    while (at < text.length && isSpace(text[at])) at++;
    if (at >= text.length) return words;
    let word = "";
    while (at < text.length && !isSpace(text[at])) {
      const quote = text[at] as string;
      if (quote !== '"' && quote !== "'") {
        word += quote;
        at++;
        continue;
      }
      const [inside, end] = readQuoted(text, at + 1, quote);
      word += inside;
      at = end;
      if (at < text.length && !isSpace(text[at])) throw unbalanced();
    }
    words.push(textOf(Buffer.from(word, "latin1")));
  }
}

function readQuoted(text: string, start: number, quote: string): [inside: string, end: number] {
  let inside = "";
  for (let at = start; at < text.length; at++) {
    const character = text[at] as string;
    if (character === quote) return [inside, at + 1];
    if (character !== "\\") inside += character;
    else if (quote === "'") {
      if (text[at + 1] === "'") at++;
      inside += text[at];
    } else {
      const hex = /^x([0-9a-f]{2})/i.exec(text.slice(at + 1, at + 4))?.[1];
      const escaped = text[++at];
      if (escaped === undefined) throw unbalanced();
      inside += hex === undefined ? (ESCAPES[escaped] ?? escaped) : String.fromCharCode(parseInt(hex, 16));
      if (hex !== undefined) at += 2;
    }
  }
  throw unbalanced();
}

/** Matches only ASCII whitespace, because higher bytes may be part of a UTF-8 character. */
function isSpace(character: string | undefined): boolean {
  return character !== undefined && /[ \t-\r\0]/.test(character);
}

function unbalanced(): ProtocolError {
  return new ProtocolError("unbalanced quotes in request");
}
