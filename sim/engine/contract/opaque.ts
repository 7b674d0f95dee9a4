/**
 * Trials are searches that a system plans and drives by itself. The engine only carries their data in plans, jobs and results.
 * `sim/cli/library/system-hooks.ts` adds their types to this interface, so that higher parts and users need no casts.
 */
export interface OpaqueTypes extends Record<never, never> {}

/** The type that a higher layer has declared under `Name` in `OpaqueTypes`. `Known` is the part that the engine may read. */
export type Opaque<Name, Known = unknown> = Name extends keyof OpaqueTypes ? OpaqueTypes[Name] : Known;
