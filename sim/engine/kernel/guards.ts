import { syncBuiltinESMExports } from "node:module";
import { type Guard, guardModule, guardReading, guardUse } from "./guard.ts";
import { FORBIDDEN_MODULES, FORBIDDEN_TO_READ, FORBIDDEN_TO_USE } from "./real-world.ts";

/**
 * The number of users that keep the guards installed. Installing and removing them takes 0.2 ms, while setting the alarm is free,
 * so code that makes many runs holds the guards throughout. The originals are restored when this reaches zero.
 */

let holderCount = 0;
let areInstalled = false;
const guards: Guard[] = [];
const guardedModules = new Set<string>();
let modulesSeen = 0;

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

/**
 * Removes the guards even while they are held, for a run whose machines have their own simulated Node.js APIs.
 *
 * @returns a function that installs them again; call it once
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

function install(): void {
  if (areInstalled) return;
  areInstalled = true;
  makeGuards();
  for (const guard of guards) guard.install();
  // Propagate the guards to ES modules that imported a built-in function by name.
  syncBuiltinESMExports();
}

function remove(): void {
  if (!areInstalled) return;
  areInstalled = false;
  for (const guard of guards) guard.remove();
  syncBuiltinESMExports();
}

function makeGuards(): void {
  if (guards.length === 0) {
    for (const { prefix, owner, properties } of FORBIDDEN_TO_USE) {
      for (const property of properties) guards.push(guardUse(owner, property, prefix + property));
    }
    for (const { prefix, owner, properties } of FORBIDDEN_TO_READ) {
      for (const property of properties) guards.push(guardReading(owner, property, prefix + property));
    }
  }
  // Only loaded modules can have been imported, and loading the others would take time.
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
