/** Creates an error with a Node-style `code` property, which programs use to recognize it. */
export function codedError(
  code: string,
  message: string,
  Kind: new (message: string) => Error = Error,
): Error {
  return Object.assign(new Kind(message), { code });
}

export const errorCode = (error: unknown): string | undefined =>
  (error as NodeJS.ErrnoException | null)?.code;

export const unknownBuiltIn = (name: string): Error =>
  codedError("ERR_UNKNOWN_BUILTIN_MODULE", `No such built-in module: ${name}`);
