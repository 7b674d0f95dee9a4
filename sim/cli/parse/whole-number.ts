/**
 * Creates a parser for an integer flag. The parser throws an Error with a one-line message that gives the
 * allowed range.
 */
export function wholeNumber(min: number, max: number, unit?: string): (input: string) => number {
  return (input) => {
    const number = /^\d+$/.test(input.trim()) ? Number(input) : Number.NaN;
    if (number >= min && number <= max) return number;
    throw new Error(
      `expected a whole number ${unit === undefined ? "" : `of ${unit} `}from ${min} to ${max}`,
    );
  };
}
