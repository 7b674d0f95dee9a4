/** Splits stored values, public text and output into words in the same way, so that they can be compared. */
import { memoized } from "../../../engine/kernel/collections.ts";

const LETTER = String.raw`[\p{L}\p{M}\p{N}]`;
/** Matches one word. A pseudonym, a UUID and a number with separators each count as one word. */
export const WORD = new RegExp(
  String.raw`private-[\da-f]{6}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\d+(?:[-./]\d+)+|${LETTER}+(?:_+${LETTER}+)*`,
  "gu",
);

export interface Vocabulary {
  /** Whether the vocabulary contains the word or phrase, with the same case. */
  has(text: string): boolean;
  hasInAnyCase(word: string): boolean;
}

export function vocabularyOf(text: string): Vocabulary {
  const words = new Set(text.match(WORD));
  const lowerCase = new Set([...words].map((word) => word.toLowerCase()));
  const phrases = new Map<string, boolean>();
  return {
    has: (wanted) =>
      words.has(wanted) ||
      ((wanted.match(WORD) ?? []).every((word) => words.has(word)) &&
        memoized(phrases, wanted, () => text.includes(wanted))),
    hasInAnyCase: (word) => lowerCase.has(word.toLowerCase()),
  };
}
