/**
 * Wraps a method, if it exists, so that `look` runs before each call. Errors from `look` are ignored. An
 * inherited method is looked up on each call, since frameworks patch prototypes later. An own method keeps
 * its name and properties, such as `promisify.custom`.
 */
export function lookBefore<Self>(
  owner: object,
  name: PropertyKey,
  look: (self: Self, args: unknown[]) => void,
): void {
  const original: unknown = Reflect.get(owner, name);
  if (typeof original !== "function") return;
  const { enumerable = false } = Object.getOwnPropertyDescriptor(owner, name) ?? {};
  const isOwn = Object.hasOwn(owner, name);
  const value = new Proxy(original, {
    apply(target, self: Self, args: unknown[]): unknown {
      try {
        look(self, args);
      } catch {
        // A bug in the recorder must not affect the service.
      }
      const method = isOwn
        ? target
        : (Reflect.get(Object.getPrototypeOf(owner) as object, name) as typeof target);
      return Reflect.apply(method, self, args);
    },
  });
  Object.defineProperty(owner, name, { value, enumerable, writable: true, configurable: true });
}
