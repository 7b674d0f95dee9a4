/**
 * Extracts values that are embedded in a response's strings: scripts, attributes, nested JSON, URLs and
 * cookies.
 */
import { type Fields, leavesOf } from "../openapi/json.ts";
import { isGenerated } from "./http-request.ts";

/**
 * Matches a quoted string with the name before it, or a numeric id. A parser would not do, because the text
 * may be JavaScript, JSON inside a JavaScript string, or a framework's streaming format.
 */
const LITERAL =
  /(?:(?<![\w$-])([\w$-]{1,60})\\*["']?\]?\s{0,9}[:=]\s{0,9})?\\*["'`]([\w+/=.:|~%-]{6,2000})(?=\\*["'`])|\b(\w{0,40}(?:id|Id))\\*"?: ?(\d{1,20})\b/g;
const ADDRESS = /^(?:https?:\/)?\/\S+$/;
const VALUES_MAX = 100;

export interface Texts {
  /** Script contents, or a body that is neither JSON nor HTML. */
  readonly code: readonly string[];
  /** Name-value pairs from attributes, headers and JSON strings. */
  readonly fields: readonly (readonly [name: string, value: unknown])[];
  readonly cookies: Fields;
}

/** Groups the embedded values by name, in order of appearance. Unnamed values are listed under `value`. */
export function embeddedValues({ code, fields, cookies }: Texts): Record<string, string[]> {
  const found = new Map<string, Set<string>>();
  function add(name: string, value: string): void {
    const same = found.get(name) ?? new Set();
    if (same.size < VALUES_MAX) found.set(name, same.add(value));
  }
  function addAddress(address: string): void {
    const words = address.replace(/^https?:\/\/[^/]*/, "").split(/[/?&=#]/);
    for (const [at, word] of words.entries()) {
      // Name each id after the word before it. In `/reply/NOTE/COMMENT`, the second id is named `reply-2`.
      const named = words.slice(0, at).findLastIndex((each) => !isGenerated(each));
      if (isGenerated(word)) add(`${words[named] || "value"}${at - named > 1 ? `-${at - named}` : ""}`, word);
    }
  }
  function addCode(text: string): void {
    for (const [, name, value = "", idName, id = ""] of text.matchAll(LITERAL)) {
      if (idName !== undefined) add(idName, id);
      else if (name !== undefined || isGenerated(value)) add(name ?? "value", value);
    }
  }
  code.forEach(addCode);
  for (const [name, value] of fields) {
    if (typeof value !== "string") continue;
    if (/^\s*[[{]/.test(value)) addCode(value);
    else if (ADDRESS.test(value)) addAddress(value);
    else if (name.startsWith("data-") && /^\S+$/.test(value)) add(name, value);
  }
  // A token in a cookie may be signed, or wrapped in JSON or base64, so look inside it too.
  for (const [name, value] of leavesOf(cookies)) {
    const text = String(value);
    const decoded = Buffer.from(text.replace(/^base64-|\..*/g, ""), "base64").toString();
    for (const form of /^[ -~]+$/.test(decoded) ? [text, decoded] : [text]) {
      if (/^(?:j:)?[[{"]/.test(form)) addCode(form);
      else
        for (const piece of form.split(/[|.:]/))
          if (piece !== text && piece.length >= 12) add(name.replaceAll(".", "-"), piece);
    }
  }
  return Object.fromEntries([...found].map(([name, all]) => [name, [...all]]));
}
