/**
 * A bounded map that evicts the oldest key. It uses a ring of keys to stay O(1), because finding the first
 * key of a `Map` is slow after many deletions.
 */
export class LastKeys<Value> {
  private readonly countMax: number;
  /** A key maps to undefined once its value has been taken. */
  private readonly values = new Map<string, Value | undefined>();
  private keys: string[] = [];
  private firstPlace = 0;

  constructor(countMax: number) {
    this.countMax = countMax;
  }

  put(key: string, value: Value): void {
    if (!this.values.has(key)) this.add(key);
    this.values.set(key, value);
  }

  take(key: string): Value | undefined {
    const value = this.values.get(key);
    if (value !== undefined) this.values.set(key, undefined);
    return value;
  }

  /** Returns the number of keys in excess of the limit, which should be 0. */
  countOver(): number {
    return Math.max(0, this.values.size - this.countMax);
  }

  countOf(meets: (value: Value) => boolean): number {
    return [...this.values.values()].filter((value) => value !== undefined && meets(value)).length;
  }

  clear(): void {
    this.values.clear();
    this.keys = [];
    this.firstPlace = 0;
  }

  private add(key: string): void {
    const { keys, countMax, firstPlace } = this;
    if (keys.length < countMax) {
      keys.push(key);
      return;
    }
    this.values.delete(keys[firstPlace] as string);
    keys[firstPlace] = key;
    this.firstPlace = (firstPlace + 1) % countMax;
  }
}
