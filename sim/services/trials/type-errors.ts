/**
 * V8's messages for a use of `undefined` or `null`. Other errors of the class `TypeError` are thrown on
 * purpose, as by `fetch`.
 */
const MESSAGE =
  /Cannot (?:read|set) properties of (?:undefined|null)(?: \((?:reading|setting) '[^'\n]*'\))?|Cannot destructure property '[^'\n]*'|Cannot convert undefined or null to object|[\w$.]{1,80} is not (?:a function|iterable)/;

export const typeErrorsIn = (texts: readonly unknown[]): string[] =>
  texts.flatMap((text) => (typeof text === "string" ? (MESSAGE.exec(text)?.[0] ?? []) : []));
