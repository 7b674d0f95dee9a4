import { syncBuiltinESMExports } from "node:module";
// oxlint-disable-next-line no-restricted-imports -- The function is only compared, and never called.
import timers, { setImmediate as importedByName } from "node:timers";
import { type Guard, guardModule, guardReading, guardUse } from "./guard.ts";
import { real } from "./real-timers.ts";
import { FORBIDDEN_MODULES, forbiddenToRead, forbiddenToUse } from "./real-world.ts";

/**
 * How many callers currently need the guards against real time and randomness. The original functions are
 * restored when this reaches zero. Installing and removing the guards takes 0.2 ms, while arming installed
 * guards is free, so code that makes many runs keeps them installed throughout.
 */

let holderCount = 0;
let areInstalled = false;
const guards: Guard[] = [];
const guardedModules = new Set<string>();
let modulesSeen = 0;
/**
 * While `keepImportsGuarded` is in effect, the number of guards that have reached named imports. Otherwise
 * null.
 */
let keptGuardCount: number | null = null;

/**
 * Installs the guards, unless they are installed already.
 *
 * @returns a function that releases them; call it once
 */
export function holdGuards(): () => void {
  if (holderCount++ === 0) install();
  return () => {
    if (--holderCount === 0) remove();
  };
}

/** Installs the guards once for many runs, each of which takes only milliseconds. */
export async function withGuards<Result>(runs: () => Promise<Result>): Promise<Result> {
  const letGo = holdGuards();
  try {
    return await runs();
  } finally {
    letGo();
  }
}

/**
 * Temporarily removes the guards against real time and randomness, even if they are in use. This is for runs
 * whose machines have their own simulated Node.js APIs.
 * @returns a function that installs the guards again; call it once
 */
export function suspendGuards(): () => void {
  if (holderCount === 0) return () => {};
  remove();
  return () => {
    if (holderCount > 0) install();
  };
}

/**
 * Installs the guards even if they are suspended.
 *
 * @returns a function that removes them again
 */
export function resumeGuards(): () => void {
  install();
  return remove;
}

/**
 * Leaves the guards in the named imports of ES modules when they are removed elsewhere. Updating those
 * imports is slow, and a guard behaves like the original while no alarm is set. This is for code that
 * installs and removes the guards very often.
 *
 * @returns a function that updates the imports again
 */
export function keepImportsGuarded(): () => void {
  keptGuardCount = 0;
  return () => {
    keptGuardCount = null;
    syncBuiltinESMExports();
  };
}

function install(): void {
  if (areInstalled) return;
  areInstalled = true;
  makeGuards();
  for (const guard of guards) guard.install();
  // Other code may have updated the imports while the guards were removed, which any one import shows.
  if (keptGuardCount === guards.length && importedByName === timers.setImmediate) return;
  // Propagate the guards to ES modules that imported a built-in function by name.
  syncBuiltinESMExports();
  if (keptGuardCount !== null) keptGuardCount = guards.length;
}

function remove(): void {
  if (!areInstalled) return;
  areInstalled = false;
  for (const guard of guards) guard.remove();
  if (keptGuardCount === null) syncBuiltinESMExports();
}

function makeGuards(): void {
  if (guards.length === 0) {
    for (const { prefix, owner, properties } of forbiddenToUse(globalThis, real.performance)) {
      for (const property of properties) guards.push(guardUse(owner, property, prefix + property));
    }
    for (const { prefix, owner, properties } of forbiddenToRead(real.performance)) {
      for (const property of properties) guards.push(guardReading(owner, property, prefix + property));
    }
  }
  // Guard only the built-in modules that are already loaded. No code can have imported the others, and
  // loading them would take time.
  const { moduleLoadList } = process as unknown as { readonly moduleLoadList: readonly string[] };
  if (moduleLoadList.length === modulesSeen) return;
  modulesSeen = moduleLoadList.length;
  const loaded = new Set(moduleLoadList);
  for (const [name, forbidden] of Object.entries(FORBIDDEN_MODULES)) {
    // `fs.promises` exposes the module `fs/promises`, even if nothing loaded it by that name.
    const parent = name.replace("/promises", "");
    if (guardedModules.has(name) || !loaded.has(`NativeModule ${parent}`)) continue;
    guardedModules.add(name);
    guards.push(guardModule(name, forbidden));
  }
}
