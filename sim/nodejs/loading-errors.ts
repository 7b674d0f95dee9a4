/** Programs tell the errors of Node's loader apart by their codes. */
export const codedError = (code: string, message: string): Error =>
  Object.assign(new Error(message), { code });

export const errorCode = (error: unknown): string | undefined =>
  (error as NodeJS.ErrnoException | null)?.code;

export const unknownBuiltIn = (name: string): Error =>
  codedError("ERR_UNKNOWN_BUILTIN_MODULE", `No such built-in module: ${name}`);
