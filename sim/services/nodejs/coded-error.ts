/** An error with one of Node's codes, by which programs recognize it. */
export function codedError(
  code: string,
  message: string,
  Kind: new (message: string) => Error = Error,
): Error {
  return Object.assign(new Kind(message), { code });
}
