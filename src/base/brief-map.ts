/**
 * A map for entries that live as long as one operation. V8 links each discarded hash table of a `Map` to its
 * successor. Once one table is in the old generation, all later tables and their entries survive minor
 * garbage collections. Replacing the `Map` now and then breaks that chain.
 */
const DELETIONS_MIN = 256;

export class BriefMap<Key, Value> {
  private map = new Map<Key, Value>();
  private deletions = 0;

  get size(): number {
    return this.map.size;
  }

  has(key: Key): boolean {
    return this.map.has(key);
  }

  get(key: Key): Value | undefined {
    return this.map.get(key);
  }

  set(key: Key, value: Value): void {
    this.map.set(key, value);
  }

  delete(key: Key): void {
    this.map.delete(key);
    if (++this.deletions < DELETIONS_MIN + this.map.size) return;
    this.deletions = 0;
    this.map = new Map(this.map);
  }

  values(): Value[] {
    return [...this.map.values()];
  }
}
