/**
 * Keeps a listener's error from unwinding into nghttp2, Node's HTTP/2 library. The error would stay pending
 * there, and the session's next calls, such as its writes, would fail.
 */
let isNativeCaller = false;

function withCaller<T>(isNative: boolean, work: () => T): T {
  const before = isNativeCaller;
  isNativeCaller = isNative;
  try {
    return work();
  } finally {
    isNativeCaller = before;
  }
}

export const intoNative = (work: () => void): void => withCaller(true, work);

/** Wraps a callback so that, when native code calls it, any error is rethrown on the next tick. */
export function guarded<Args extends unknown[]>(
  callback: (...args: Args) => unknown,
): (...args: Args) => unknown {
  return function guard(this: unknown, ...args) {
    if (!isNativeCaller) return callback.apply(this, args);
    try {
      return withCaller(false, () => callback.apply(this, args));
    } catch (error) {
      process.nextTick(() => {
        throw error;
      });
      return true;
    }
  };
}
