/**
 * Identifier generation.
 *
 * Each run uses the generator that it was given, or its own counter starting at 1, so identical runs have
 * identical identifiers. An identifier is generated when it is first read.
 */
export type IdGenerator = () => string;

export type IdSource = (kind: string) => string;

let standaloneCount = 0;

/**
 * Generates unique ids for tokens, scopes and fibers that are created outside any run. Runs never use this
 * counter.
 */
export const standaloneId: IdSource = (kind) => `${kind}-standalone-${++standaloneCount}`;
