/**
 * The touch of a loaded value, for releases that have no word for it: as a revision like any other. What it touches is in
 * its name, which puts it where it belongs for them too: behind that load, and before all others that are newer. (But for
 * loads of the same node in a later incarnation, which they put before it.)
 *
 *     loader's node, 0, its incarnation, the touch's number, toucher's node, 0, length of the first
 */
import type { Revision } from "./version.ts";

const END = "\0";
/** Hexadecimal digits of a number up to 2^53, so that texts are in the order of the numbers. */
const DIGITS = 14;

/** Without a touch of its own, and the same for the same revision only. */
export function plainRevision(revision: Revision): Revision {
  const { number, node, incarnation, touch } = revision;
  if (touch === undefined) return revision;
  const parts = [node, END, digits(incarnation), digits(touch.number), touch.node, END, digits(node.length)];
  return { number, node: parts.join(""), incarnation: touch.incarnation };
}

/** What a plain revision says. */
export function wholeRevision(plain: Revision): Revision {
  const { number, node: name, incarnation } = plain;
  if (!name.includes(END)) return plain;
  const incarnationAt = (numberIn(name.slice(-DIGITS)) ?? name.length) + 1;
  const nodeAt = incarnationAt + 2 * DIGITS;
  const incarnationNumber = numberIn(name.slice(incarnationAt, incarnationAt + DIGITS));
  const touch = numberIn(name.slice(incarnationAt + DIGITS, nodeAt));
  const endAt = name.length - DIGITS - 1;
  if (
    name[incarnationAt - 1] !== END ||
    name[endAt] !== END ||
    endAt < nodeAt ||
    incarnationNumber === null ||
    touch === null
  )
    return plain;
  return {
    number,
    node: name.slice(0, incarnationAt - 1),
    incarnation: incarnationNumber,
    touch: { number: touch, node: name.slice(nodeAt, endAt), incarnation },
  };
}

function digits(number: number): string {
  return number.toString(16).padStart(DIGITS, "0");
}

function numberIn(text: string): number | null {
  return /^[0-9a-f]{14}$/.test(text) ? Number.parseInt(text, 16) : null;
}
