/** Lists what a program exports, as an ES module or as CommonJS. */

export type Members = Record<string, unknown>;

/** The objects that hold what a module exports: its namespace and its default export, or `module.exports`. */
export function holdersOf(exports: object): Members[] {
  // The loader wraps `module.exports` in an object that hides its `then`.
  const holders = [Object.getPrototypeOf(exports) ?? exports, (exports as Members)["default"]];
  return holders.filter((each) => Object(each) === each) as Members[];
}

/** Lists an object's public member names, including inherited ones such as class methods. */
export function memberNames(holder: object | null): string[] {
  if (holder === null || holder === Object.prototype || holder === Function.prototype) return [];
  const names = Object.getOwnPropertyNames(holder).filter((name) => !/^(?:constructor$|_)/.test(name));
  return [...names, ...memberNames(Object.getPrototypeOf(holder) as object | null)];
}

export const exportNames = (exports: object): string[] => [
  ...new Set(holdersOf(exports).flatMap(memberNames)),
];
