/**
 * A cache of long values, limited by their total length. It evicts the least recently set entries, but always
 * keeps the newest.
 */
export class RecentValues<Entry extends { readonly value: string }> {
  private readonly entries = new Map<string, Entry>();
  private charactersLeft: number;

  constructor(charactersMax: number) {
    this.charactersLeft = charactersMax;
  }

  get size(): number {
    return this.entries.size;
  }

  get(name: string): Entry | undefined {
    return this.entries.get(name);
  }

  set(name: string, entry: Entry): void {
    this.delete(name);
    this.entries.set(name, entry);
    this.charactersLeft -= entry.value.length;
    for (const oldest of this.entries.keys()) {
      if (this.charactersLeft >= 0 || oldest === name) break;
      this.delete(oldest);
    }
  }

  delete(name: string): void {
    this.charactersLeft += this.entries.get(name)?.value.length ?? 0;
    this.entries.delete(name);
  }

  keepOnly(isKept: (entry: Entry, name: string) => boolean): void {
    for (const [name, entry] of this.entries) if (!isKept(entry, name)) this.delete(name);
  }
}
