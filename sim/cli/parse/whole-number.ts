/** The parser of a flag that takes a whole number. It throws an Error with one line that says what it expects. */
export function wholeNumber(min: number, max: number, unit?: string): (input: string) => number {
  return (input) => {
    const number = /^\d+$/.test(input.trim()) ? Number(input) : Number.NaN;
    if (number >= min && number <= max) return number;
    throw new Error(
      `expected a whole number ${unit === undefined ? "" : `of ${unit} `}from ${min} to ${max}`,
    );
  };
}
