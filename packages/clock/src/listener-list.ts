/** An event listener. It may be asynchronous, but is not awaited. */
export type Listener<Event> = (event: Event) => void | Promise<void>;

/**
 * A copy-on-write list of listeners, in order of registration. A listener added during an event first
 * receives the next one, and one removed during an event is not called any more. Adding the same function
 * again has no effect.
 *
 * `notify` allocates nothing. All operations take O(listeners).
 */
export interface ListenerList<Event> {
  readonly size: number;
  /** Returns a function that removes the listener. Calling that again has no effect. */
  add(listener: Listener<Event>): () => void;
  notify(event: Event): void;
}

/** This is a class rather than a closure to keep it cheap, because every atom and journal has one. */
class Listeners<Event> implements ListenerList<Event> {
  // `size` is a field rather than a getter, because it is read before every event.
  declare size: number;
  declare private listeners: readonly Listener<Event>[];
  declare private readonly onError: (error: unknown, event: Event) => void;

  constructor(onError: (error: unknown, event: Event) => void) {
    this.size = 0;
    this.listeners = NOBODY;
    this.onError = onError;
  }

  add(listener: Listener<Event>): () => void {
    if (!this.listeners.includes(listener)) this.replaceBy([...this.listeners, listener]);
    let isListening = true;
    return () => {
      if (!isListening) return;
      isListening = false;
      this.replaceBy(this.listeners.filter((other) => other !== listener));
    };
  }

  notify(event: Event): void {
    const atStart = this.listeners;
    for (const listener of atStart) {
      if (this.listeners === atStart || this.listeners.includes(listener)) this.call(listener, event);
    }
  }

  private replaceBy(next: readonly Listener<Event>[]): void {
    this.listeners = next;
    this.size = next.length;
  }

  private call(listener: Listener<Event>, event: Event): void {
    const { onError } = this;
    let result: void | Promise<void>;
    try {
      result = listener(event);
    } catch (error) {
      onError(error, event);
      return;
    }
    if (result === undefined || typeof result?.then !== "function") return;
    Promise.resolve(result).catch((error: unknown) => onError(error, event));
  }
}

const NOBODY: readonly never[] = [];

/** `onError` receives the errors that listeners throw or reject with. */
export function createListenerList<Event>(
  onError: (error: unknown, event: Event) => void,
): ListenerList<Event> {
  return new Listeners(onError);
}
