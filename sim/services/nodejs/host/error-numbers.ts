/**
 * Makes Node map Linux error numbers to error codes on every host, because simulated handles report Linux
 * numbers.
 */
import { getSystemErrorMap } from "node:util";
import { harmlessBinding } from "../internals.ts";
import { type Replacement, replaceMethod, replaceProperty } from "../replacement.ts";
import { osConstants } from "./constants.ts";

type ErrorMap = Map<number, [code: string, text: string]>;

const NUMBERS: Readonly<Record<string, number | undefined>> = osConstants.errno;
const ofHost: ErrorMap = getSystemErrorMap();

/**
 * Maps error numbers to codes. The host's numbers are kept unless Linux uses the same one, because Node
 * raises some errors itself.
 */
export const SYSTEM_ERRORS: ErrorMap = new Map(ofHost);
for (const entry of ofHost.values()) {
  const number = NUMBERS[entry[0]];
  if (number !== undefined) SYSTEM_ERRORS.set(-number, entry);
}

function replacementsIn(libuv: object): Replacement[] {
  return [
    replaceProperty(libuv, "errmap", { get: () => SYSTEM_ERRORS }),
    replaceMethod(libuv, "getErrorMap", () => () => new Map(SYSTEM_ERRORS)),
  ];
}

export const errorNumberReplacements: readonly Replacement[] =
  process.platform === "linux" ? [] : replacementsIn(harmlessBinding("uv") as object);

/**
 * Node compares the status of a socket shutdown with the host's `ENOTCONN`, so the Linux number would not
 * match.
 */
export const HOST_ENOTCONN = [...ofHost].find(([, [code]]) => code === "ENOTCONN")?.[0] as number;
