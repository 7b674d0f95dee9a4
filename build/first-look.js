// The arguments that `npm start` gives to `run` when it has some of its own: the core scenarios, with as few
// seeds as show what there is to see.
import { parseArgs } from "node:util";

const camelCase = (name) => name.replaceAll(/-(.)/g, (_, letter) => letter.toUpperCase());

/**
 * @param given what the user has added, which takes the place of these defaults
 * @param flags those of `run`: they tell a flag's value from a scenario
 */
export function firstLook(given, flags) {
  const names = given.flatMap((word) => /^--([^=]+)/.exec(word)?.[1] ?? []);
  const typeOf = (name) => ((flags[camelCase(name)]?.kind ?? "boolean") === "boolean" ? "boolean" : "string");
  const options = Object.fromEntries(names.map((name) => [name, { type: typeOf(name) }]));
  const { positionals } = parseArgs({ args: given, options, strict: false });
  const has = (...wanted) => wanted.some((name) => names.includes(name));
  const scenarios = positionals.length > 0 || has("tag", "system") ? [] : ["--tag", "core"];
  const seeds = has("seed", "seeds") ? [] : ["--seeds", "1..2"];
  return ["run", ...scenarios, ...seeds, ...given];
}
