import { likeOriginal } from "./like-original.ts";

/** Something of Node's own that is another while simulated programs run: Node's code looks for it there each time. */
export interface Replacement {
  install(): void;
  remove(): void;
}

let changeCount = 0;

/** Grows whenever one of the replacements that are made here is installed or removed. */
export const replacementChangeCount = (): number => changeCount;

function counted(replacement: Replacement): Replacement {
  return {
    install() {
      changeCount++;
      replacement.install();
    },
    remove() {
      changeCount++;
      replacement.remove();
    },
  };
}

/** @param make is given the original */
export function replaceMethod<T extends (...args: never[]) => unknown>(
  owner: object,
  property: string,
  make: (original: T) => T,
): Replacement {
  const holder = owner as Record<string, unknown>;
  const isOwn = Object.hasOwn(owner, property);
  const original = holder[property] as T;
  const own = likeOriginal(make(original), original);
  return counted({
    install: () => void (holder[property] = own),
    remove() {
      if (isOwn) holder[property] = original;
      else delete holder[property];
    },
  });
}

/** Gives one object a method of its own, for good. @param make is given the original */
export function wrapMethod<T extends (...args: never[]) => unknown>(
  owner: object,
  property: PropertyKey,
  make: (original: T) => T,
): void {
  const value = make(Reflect.get(owner, property) as T);
  Object.defineProperty(owner, property, { value, writable: true, configurable: true });
}

/** Puts an accessor in the place of a property, or where there is none. */
export function replaceProperty(
  owner: object,
  property: PropertyKey,
  accessor: Pick<PropertyDescriptor, "get" | "set">,
): Replacement {
  const original = Object.getOwnPropertyDescriptor(owner, property);
  return counted({
    install: () => void Object.defineProperty(owner, property, { ...accessor, configurable: true }),
    remove() {
      if (original === undefined) Reflect.deleteProperty(owner, property);
      else Object.defineProperty(owner, property, original);
    },
  });
}
