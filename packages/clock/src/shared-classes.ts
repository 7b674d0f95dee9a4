/**
 * A process may hold two copies of this code, such as those in `phyxius-cache` and in `cache-sim`. Objects
 * pass between them: an application catches the errors of a simulated node, and a policy throws its own.
 */
type Class = abstract new (...args: never) => object;

/**
 * Makes `instanceof` accept the instances of every class that was shared under the same scope and name. A
 * subclass that is not shared itself keeps the ordinary check.
 *
 * It also restores the name of each class, which a minifier may have changed, and errors take theirs from it.
 */
export function shareClasses(scope: string, classes: Readonly<Record<string, Class>>): void {
  for (const [name, shared] of Object.entries(classes)) {
    const brand = Symbol.for(`phyxius.${scope}.${name}`);
    if (shared.name !== name) Object.defineProperty(shared, "name", { value: name });
    Object.defineProperty(shared.prototype, brand, { value: true });
    Object.defineProperty(shared, Symbol.hasInstance, {
      configurable: true,
      value(this: Class, value: unknown): boolean {
        if (this !== shared) return Function.prototype[Symbol.hasInstance].call(this, value);
        return typeof value === "object" && value !== null && brand in value;
      },
    });
  }
}
