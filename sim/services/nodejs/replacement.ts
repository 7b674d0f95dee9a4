import { likeOriginal } from "./like-original.ts";

/** A patch to one of Node's shared objects, which is installed only while a simulation runs. */
export interface Replacement {
  install(): void;
  remove(): void;
}

let changeCount = 0;

/** Counts how often any replacement from this module has been installed or removed. */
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

/** @param make receives the original method and returns its replacement */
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

/** Permanently overrides a method on a single object. `make` receives the original method. */
export function wrapMethod<T extends (...args: never[]) => unknown>(
  owner: object,
  property: PropertyKey,
  make: (original: T) => T,
): void {
  const value = make(Reflect.get(owner, property) as T);
  Object.defineProperty(owner, property, { value, writable: true, configurable: true });
}

/** Replaces a property with an accessor, or adds the accessor if the property does not exist. */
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
