/** Builds request bodies and query strings from `curl` options. */
import { type FormField, isUnknown } from "../recorded-request.ts";
import { contentOf, NotUnderstood, type Option, type ReadFile } from "./options.ts";

export const unknownValueOf = ({ shown }: Option): NotUnderstood =>
  new NotUnderstood(`the value of ${shown} comes from a program or from an unset variable: write it out`);

/** Returns the data of a `--json` or `--data*` option. @throws NotUnderstood */
export function dataOf(option: Option, read: ReadFile): string {
  const { name, value } = option;
  if (value.split("&").some(isUnknown)) throw unknownValueOf(option);
  if (name === "data-urlencode") return encodedPair(option, read);
  if (name === "data-raw" || !value.startsWith("@")) return value;
  const text = contentOf(option, value.slice(1), read);
  return name === "data" || name === "data-ascii" ? text.replaceAll(/[\r\n]/g, "") : text;
}

/** URL-encodes `name=text` or `name@file`. The name is optional. @throws NotUnderstood */
export function encodedPair(option: Option, read: ReadFile): string {
  const { value } = option;
  const at = value.includes("=") ? value.indexOf("=") : value.indexOf("@");
  const rest = value.slice(at + 1);
  const text = new URLSearchParams({
    "": value[at] === "@" ? contentOf(option, rest, read) : rest,
  }).toString();
  return at > 0 ? value.slice(0, at) + text : text.slice(1);
}

const WORD = String.raw`(?:"((?:[^"\\]|\\.)*)"(?=\s*(?:;|$))|([^;]*))`;
const CONTENT = new RegExp(String.raw`^([@<]?)\s*${WORD}(.*)$`, "s");
const FILE_NAME = new RegExp(String.raw`;\s*filename=${WORD}`, "s");

const wordOf = (quoted: string | undefined, bare: string | undefined): string | undefined =>
  quoted?.replaceAll(/\\(["\\])/g, "$1") ?? bare?.trim();

/**
 * Parses `--form` and `--form-string`. Uploaded files are not read, since their content is generated
 * later. @throws NotUnderstood
 */
export function formFieldOf(option: Option, read: ReadFile): FormField {
  const [name = "", text] = option.value.split(/=(.*)/s);
  if (text === undefined)
    throw isUnknown(name) ? unknownValueOf(option) : new NotUnderstood(`${option.shown} expects name=value`);
  if (option.name === "form-string") return [name, text];
  const [, sign, quoted, bare, attributes = ""] = CONTENT.exec(text) ?? [];
  if (text.startsWith("(") || (sign === "@" && bare?.includes(",") === true))
    throw new NotUnderstood(`${option.shown} has nested multipart sections, which are not supported`);
  const content = wordOf(quoted, bare) ?? "";
  const [, quotedName, bareName] = FILE_NAME.exec(attributes) ?? [];
  const file = wordOf(quotedName, bareName);
  if (sign === "<") return [name, contentOf(option, content, read)];
  return [name, sign === "@" || file !== undefined ? { $file: file ?? fileNameOf(content) } : content];
}

export const fileNameOf = (path: string): string => path.replace(/^.*[\\/]/s, "");
