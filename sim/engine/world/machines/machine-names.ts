/**
 * A machine keeps its id for the whole run. The fault `new-name` changes only the name that its program uses.
 */

/** A character that no machine id contains. */
const SEPARATOR = "~";

/** The name of a renamed machine. For example, the second name of n1 is `n1~2`. */
export function laterName(machine: string, number: number): string {
  return `${machine}${SEPARATOR}${number}`;
}

export function machineNamed(name: string): string {
  const at = name.indexOf(SEPARATOR);
  return at < 0 ? name : name.slice(0, at);
}
