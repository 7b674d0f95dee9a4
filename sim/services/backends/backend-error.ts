/** Something that is wrong with the settings of a backend. The message says where in them. */
export class BackendError extends Error {
  override readonly name = "BackendError";
}
