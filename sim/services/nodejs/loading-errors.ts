import { codedError } from "./coded-error.ts";

export const errorCode = (error: unknown): string | undefined =>
  (error as NodeJS.ErrnoException | null)?.code;

export const unknownBuiltIn = (name: string): Error =>
  codedError("ERR_UNKNOWN_BUILTIN_MODULE", `No such built-in module: ${name}`);
