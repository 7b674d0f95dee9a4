/** An error in a backend's settings. The message names the setting. */
export class BackendError extends Error {
  override readonly name = "BackendError";
}
