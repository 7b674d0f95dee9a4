/**
 * The types of data that the engine carries in plans, jobs and results without interpreting it.
 * Higher layers add them to this interface by declaration merging, so that they and users need no casts.
 */
export interface OpaqueTypes extends Record<never, never> {}

/**
 * The type that a higher layer has declared under `Name` in `OpaqueTypes`. `Known` is the part that the
 * engine may read.
 */
export type Opaque<Name, Known = unknown> = Name extends keyof OpaqueTypes ? OpaqueTypes[Name] : Known;
