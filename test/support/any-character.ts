import fc from "fast-check";

const FIRST_SURROGATE = 0xd800;
const SURROGATE_COUNT = 0x800;

/** Draws what fast-check's string unit "binary" draws, without its lookup table of a million characters. */
export const anyCharacter: fc.Arbitrary<string> = fc.nat(0x10ffff - SURROGATE_COUNT).map(
  (index) => String.fromCodePoint(index < FIRST_SURROGATE ? index : index + SURROGATE_COUNT),
  // With the inverse, fast-check also tries strings such as "__proto__".
  (character) => {
    if (typeof character !== "string" || !/^\P{Surrogate}$/u.test(character))
      throw new Error("expected one character");
    const code = character.codePointAt(0) as number;
    return code < FIRST_SURROGATE ? code : code - SURROGATE_COUNT;
  },
);
