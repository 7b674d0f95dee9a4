/** Splits a command's arguments into options and operands. */

interface Options {
  /** Returns the values of all options whose name matches. An option without a value yields "". */
  readonly all: (name: RegExp) => string[];
  readonly given: readonly (readonly [name: string, value: string | undefined])[];
  readonly operands: readonly string[];
}

/** Option parsing stops at `--`, and also at the first operand unless `anywhere` is set. */
export function optionsOf(words: readonly string[], takesValue = /^$/, anywhere = false): Options {
  const given: [string, string | undefined][] = [];
  const [rest, operands] = [[...words], [] as string[]];
  for (let word = rest.shift(); word !== undefined && word !== "--"; word = rest.shift()) {
    if (word.startsWith("-")) {
      const [name = "", value] = word.split(/=(.*)/s);
      given.push([name, value ?? (takesValue.test(name) ? rest.shift() : undefined)]);
    } else if (operands.push(word) > 0 && !anywhere) break;
  }
  const all = (wanted: RegExp): string[] =>
    given.filter(([name]) => wanted.test(name)).map(([, value]) => value ?? "");
  return { all, given, operands: [...operands, ...rest] };
}

export const withoutDashes = (words: readonly string[]): readonly string[] =>
  words[0] === "--" ? words.slice(1) : words;
export const afterDashes = (words: readonly string[]): readonly string[] =>
  words.includes("--") ? words.slice(words.indexOf("--") + 1) : [];
