import { shareClasses } from "@phyxius/clock/shared-classes";

/** What the atom was running when a nested update was attempted. */
export type AtomBusyWith = "watcher" | "update";

/**
 * An atom was updated from inside one of its own watchers or update functions. In a watcher, later watchers
 * would see changes out of order. In an update function, the outer update would overwrite the change. The
 * rejected update has no effect.
 */
export class AtomReentrancyError extends Error {
  override readonly name = "AtomReentrancyError";
  readonly inside: AtomBusyWith;

  constructor(inside: AtomBusyWith) {
    super(
      inside === "watcher"
        ? "reentrant update: an atom cannot be updated from inside its own watcher; defer it with queueMicrotask"
        : "reentrant update: an atom cannot be updated from inside another update of it; return the new value instead",
    );
    this.inside = inside;
  }
}

shareClasses("atom", { AtomReentrancyError });
