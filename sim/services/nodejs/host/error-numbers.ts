/** Node turns the number that a handle reports into the code of an error. Simulated handles report those of Linux. */
import { getSystemErrorMap } from "node:util";
import { harmlessBinding } from "../internals.ts";
import { type Replacement, replaceMethod, replaceProperty } from "../replacement.ts";
import { osConstants } from "./constants.ts";

type ErrorMap = Map<number, [code: string, text: string]>;

const NUMBERS: Readonly<Record<string, number | undefined>> = osConstants.errno;
const ofHost: ErrorMap = getSystemErrorMap();

/** The numbers of this computer stay where they are free, since Node makes some errors by itself. */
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

/** Node compares the status of a shutdown with its own number. */
export const HOST_ENOTCONN = [...ofHost].find(([, [code]]) => code === "ENOTCONN")?.[0] as number;
