/** Emulates `echo`, `printf`, `cat` and `seq`, which scripts use to build request bodies. */
import { isUndetermined, sequence } from "./bash-words.ts";
import { type ReadFile, UNREAD } from "./options.ts";

const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", "\\": "\\" };

const unescaped = (text: string): string =>
  text.replaceAll(
    /\\(.)/g,
    (all, sign: string) => ESCAPES[sign] ?? (/[\dabcefuvx]/.test(sign) ? UNREAD : all),
  );

/** Returns the command's output, or undefined if the program is not emulated or a file is missing. */
export function printedBy([name, ...args]: readonly string[], read: ReadFile): string | undefined {
  if (name === "echo") {
    const count = args.concat("").findIndex((each) => !/^-[neE]+$/.test(each));
    const [flags, text] = [args.slice(0, count).join(""), args.slice(count).join(" ")];
    return (flags.includes("e") ? unescaped(text) : text) + (flags.includes("n") ? "" : "\n");
  }
  if (name === "printf") return formatted(args[0] === "--" ? args.slice(1) : args);
  if (name === "cat") {
    const texts = (args.length === 0 ? ["-"] : args).map(read);
    return texts.includes(undefined) ? undefined : texts.join("");
  }
  if (name !== "seq" || !args.every((each) => /^\d+$/.test(each) && !isUndetermined(each))) return undefined;
  const [to = 0, from = 1, step = 1] = [...args.slice(-1), ...args.slice(0, -1)].map(Number);
  return `${sequence(from, to, step).join("\n")}\n`;
}

function formatted([format = "", ...values]: readonly string[]): string {
  function convert(piece: string): string {
    if (piece === "%%") return "%";
    if (!piece.startsWith("%"))
      return unescaped(piece.replaceAll(/\\([\\"])/g, (all, sign) => (sign === '"' ? '"' : all)));
    const value = values.shift() ?? "";
    const [, zero, width, kind] = /^%(0?)(\d{0,3})([sdib])$/.exec(piece) ?? [];
    if (kind === undefined) return UNREAD;
    return (kind === "b" ? unescaped(value) : value).padStart(Number(width), zero || " ");
  }
  let [text, count] = ["", Infinity];
  // Like `printf`, reuse the format for as long as it consumes more values.
  while (count === Infinity || (values.length > 0 && values.length < count)) {
    count = values.length;
    text += format.replaceAll(/%[-+ #\d.]*[^]?|[^%]+/g, convert);
  }
  return text;
}
