import { readFileSync } from "node:fs";

const FUNCTIONS: Readonly<Record<string, string>> = {
  "nobody pays twice": "charge",
  "nothing is sold twice": "takeFromStock",
  "each invoice has its own number": "numberInvoice",
  "nobody gets a mail twice": "sendMail",
  "prices are up to date": "findItem",
};

export const SHOP_INVARIANTS = Object.keys(FUNCTIONS);

const linesOf = (name: string): string[] => readFileSync(`examples/shop/${name}.ts`, "utf8").split("\n");

/** Matches the lines of the function with that bug which its repair changes, as `hasty.ts:18`. */
export function repairedLines(invariant: string): RegExp {
  const [hasty, careful] = [linesOf("hasty"), linesOf("careful")];
  const start = hasty.findIndex((line) => line.includes(`function ${FUNCTIONS[invariant]}(`));
  const end = hasty.indexOf("}", start);
  const changed = hasty.flatMap((line, at) =>
    at > start && at < end && !careful.includes(line) ? [at + 1] : [],
  );
  return new RegExp(`hasty\\.ts:(?:${changed.join("|")})(?!\\d)`);
}
