/**
 * Supports systems that are defined inline in the options of `simulate()`. The test file then acts as the
 * machine file.
 */
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import type { Definition } from "../machine-file/service-definition.ts";
import type { ServiceSystem } from "../machine-file/service-system.ts";
import { resolve } from "../nodejs/host/paths.ts";
import { userLines } from "../../engine/kernel/user-lines.ts";

/**
 * Returns the calling test file's path. Code without a file, as in `node --eval`, is treated as being in the
 * working directory.
 */
export function testFileOf(caller: object): string {
  const path = userLines(caller)[0]?.replace(/:\d+$/, "").replaceAll("\\", "/") ?? "script";
  return /^(?:\.\.|[a-z]:)\//i.test(path) ? path : `./${path}`;
}

/** @throws SystemFileError if the system contains a function that a simulated machine would have to run */
export function inlineDefinition(file: string, given: Partial<ServiceSystem>): Definition {
  const { machines, operations = {}, variants = {} } = given;
  const hasRoutes = (machine: unknown): boolean => Object(Object(machine).http).routes !== undefined;
  const [unsupported] = [
    ...Object.entries(machines ?? {}).flatMap(([name, machine]) =>
      hasRoutes(machine) ? `machines.${name}` : [],
    ),
    ...Object.keys(operations).map(() => "operations"),
    ...Object.keys(variants).map(() => "variants"),
  ];
  if (unsupported !== undefined)
    throw new SystemFileError(
      `${file}: system.${unsupported}: an inline system cannot have operations, variants or the routes of http(). Move the system to a machine file, and pass its path`,
    );
  const module = { system: { ...given, operations } };
  return { module, program: { file: resolve(file), start: () => Promise.resolve(module) } };
}
