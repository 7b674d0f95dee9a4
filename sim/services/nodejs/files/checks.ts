/**
 * Validates `fs` arguments by calling Node's real functions, so that the errors match Node's. The calls use a
 * path or file descriptor that cannot exist, so they have no side effects.
 */
import fs from "node:fs";
import { pathOfUrl } from "../host/paths.ts";

type Work = (...args: readonly unknown[]) => unknown;

const real = fs as unknown as Readonly<Record<string, Work | undefined>>;

/** A path that cannot exist, because its parent is a file, and a file descriptor too high to be open. */
const NOWHERE = `${process.execPath}/nowhere`;
const NO_FILE = 2_147_483_647;

const BY_NUMBER: ReadonlySet<string> = new Set(
  "read readv write writev close fstat ftruncate futimes fchmod fchown fsync fdatasync".split(" "),
);
const BY_EITHER: ReadonlySet<string> = new Set(["readFile", "writeFile", "appendFile", "truncate"]);
/** The `fs` functions whose second argument is required. */
const WITH_MORE: ReadonlySet<string> = new Set(
  "read readv write writev writeFile appendFile utimes lutimes futimes chmod lchmod fchmod chown lchown fchown rename link copyFile cp".split(
    " ",
  ),
);
const WITH_TWO_PATHS: ReadonlySet<string> = new Set(["rename", "link", "copyFile", "cp"]);
const FLAGS: ReadonlySet<unknown> = new Set(["r", "r+", "w", "w+", "wx", "a", "a+"]);

const isNumber = (value: unknown): boolean =>
  typeof value === "number" && Number.isInteger(value) && value >= 0 && value < NO_FILE;

function isPath(value: unknown): boolean {
  if (typeof value === "string") return !value.includes("\0");
  if (value instanceof URL) return !pathOfUrl(value).includes("\0");
  return value instanceof Uint8Array && !value.includes(0);
}

const isPlace = (name: string, value: unknown): boolean =>
  BY_NUMBER.has(name) ? isNumber(value) : isPath(value) || (BY_EITHER.has(name) && isNumber(value));

const isFlushOption = (value: unknown): boolean =>
  typeof (Object(value) as { flush?: unknown }).flush === "boolean" &&
  Object.keys(value as object).length === 1;

/**
 * Recognizes common, valid argument lists of `fs` functions, for which the slow validation by Node can be
 * skipped.
 */
function isUsual(name: string, [place, first, ...rest]: readonly unknown[]): boolean {
  if (!isPlace(name, place)) return false;
  const isText = first === undefined || first === "utf8" || first === "utf-8";
  if (rest.length === 0 && isText && !WITH_MORE.has(name)) return true;
  if (rest.length === 0 && (name === "open" ? FLAGS.has(first) : name === "rename" && isPath(first)))
    return true;
  const isData = typeof first === "string" || first instanceof Uint8Array;
  const isWriting = name === "writeFile" || name === "appendFile" || name === "write";
  if (
    isWriting &&
    isData &&
    rest.every((each) => each === undefined || each === "utf8" || (name !== "write" && isFlushOption(each)))
  )
    return true;
  const [offset, length, at] = rest;
  const isRange = isNumber(offset) && isNumber(length) && (at === undefined || at === null || isNumber(at));
  if (!isRange || !(first instanceof Uint8Array) || first.length === 0) return false;
  return (name === "read" || name === "write") && (offset as number) + (length as number) <= first.length;
}

function harmless(name: string, args: readonly unknown[]): unknown[] {
  const places = WITH_TWO_PATHS.has(name) ? 2 : 1;
  return args.map((value, index) => {
    // Remove the `filter` option of `cp`, so that the program's filter is never called with the dummy path.
    const isFiltering = name === "cp" && typeof (Object(value) as { filter?: unknown }).filter === "function";
    if (isFiltering && index >= places) return { ...(value as object), filter: undefined };
    if (index >= places || !isPlace(name, value)) return value;
    return typeof value === "number" ? NO_FILE : NOWHERE;
  });
}

/** @throws the error that Node throws if the arguments are invalid */
export function checkArguments(name: string, args: readonly unknown[]): void {
  if (isUsual(name, args)) return;
  // `truncate` opens the file before it validates the length, so let `ftruncate` validate the length instead.
  const isLate = name === "truncate" && isPlace(name, args[0]);
  try {
    if (isLate) real["ftruncateSync"]?.(NO_FILE, ...args.slice(1));
    else real[`${name}Sync`]?.(...harmless(name, args));
  } catch (error) {
    if (!("syscall" in (error as object))) throw error;
  }
}

/** @throws the error that Node throws if the callback is missing */
export function refuseMissingCallback(name: string, args: readonly unknown[]): void {
  real[name]?.(...harmless(name, args));
}
