/**
 * If the program did not start, its machine file gets a checksum comment. While that matches, `init` may
 * overwrite the file.
 */
import { hashOf } from "../../../engine/files/disk-cache.ts";

const MARK = /^\/\/ Stub \w+: .*\n/m;

const withoutStubMark = (text: string): string => text.replace(MARK, "");

const asStub = (text: string): string =>
  `${text}// Stub ${hashOf(text).slice(0, 8)}: unless you edit this file, the next init completes it.\n`;

export const isUneditedStub = (text: string): boolean => text === asStub(withoutStubMark(text));

/**
 * Adds or removes the checksum comment that marks an incomplete machine file. `before` is the file's current
 * text, if it exists.
 */
export function withStubMark(text: string, before: string | undefined, isDown: boolean): string {
  if (before !== undefined && !isUneditedStub(before)) return text === before ? text : withoutStubMark(text);
  return isDown ? asStub(withoutStubMark(text)) : withoutStubMark(text);
}
