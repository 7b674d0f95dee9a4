/** A program may have something else for a computer on which an addon cannot be loaded, so it is told as Node tells that. */
export function addonError(file: string): Error {
  const error = new Error(
    `${file}: native addons cannot be simulated: use a package that is written in JavaScript or compiled to WebAssembly, ` +
      "or put this part behind a service of its own",
  );
  return Object.assign(error, { code: "ERR_DLOPEN_FAILED" });
}

/** Programs tell the errors of Node's loader apart by their codes. */
export const codedError = (code: string, message: string): Error =>
  Object.assign(new Error(message), { code });

export const errorCode = (error: unknown): string | undefined =>
  (error as NodeJS.ErrnoException | null)?.code;

export const unknownBuiltIn = (name: string): Error =>
  codedError("ERR_UNKNOWN_BUILTIN_MODULE", `No such built-in module: ${name}`);
