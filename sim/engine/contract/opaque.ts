/** x */
export interface OpaqueTypes extends Record<never, never> {}

/** The type that a higher layer has declared under `Name` in `OpaqueTypes`. `Known` is the part that the engine may read. */
export type Opaque<Name, Known = unknown> = Name extends keyof OpaqueTypes ? OpaqueTypes[Name] : Known;
