/**
 * The contents of a policy's durable log, and its named values. A running node and the reader of the
 * write-ahead log apply the same changes to them.
 */

/** Drops the entries before `firstIndex`, and replaces all entries from `fromIndex` on with `texts`. */
export interface EntriesChange {
  readonly firstIndex: number;
  readonly fromIndex: number;
  readonly texts: readonly string[];
}

/** Replaces a named value with a JSON text. The text `null` removes it. */
export interface ValueChange {
  readonly name: string;
  readonly text: string;
}

export class PolicyEntries {
  firstIndex = 1;
  /** The UTF-8 length of all entries and named values. */
  bytes = 0;
  readonly texts: string[] = [];
  values: Map<string, ValueChange> | undefined;

  get nextIndex(): number {
    return this.firstIndex + this.texts.length;
  }

  /** Returns false and changes nothing if the change would leave a gap. */
  apply({ firstIndex, fromIndex, texts }: EntriesChange): boolean {
    if (firstIndex < this.firstIndex || fromIndex < firstIndex) return false;
    if (fromIndex > Math.max(firstIndex, this.nextIndex)) return false;
    if (firstIndex > this.firstIndex)
      this.bytes -= bytesOf(this.texts.splice(0, firstIndex - this.firstIndex));
    this.firstIndex = firstIndex;
    this.bytes += bytesOf(texts) - bytesOf(this.texts.splice(fromIndex - firstIndex));
    for (const text of texts) this.texts.push(text);
    return true;
  }

  setValue(change: ValueChange): void {
    const { name, text } = change;
    const values = (this.values ??= new Map<string, ValueChange>());
    const before = values.get(name);
    if (before !== undefined) this.bytes -= bytesOf([name, before.text]);
    if (text === "null") return void values.delete(name);
    values.set(name, change);
    this.bytes += bytesOf([name, text]);
  }

  /** Returns the change that brings any copy up to date whose entries before `index` are still correct. */
  changeFrom(index: number): EntriesChange {
    const { firstIndex } = this;
    const fromIndex = Math.max(index, firstIndex);
    return { firstIndex, fromIndex, texts: this.texts.slice(fromIndex - firstIndex) };
  }

  /** The changes that rebuild the present state in a new file. An unused log needs none. */
  snapshot(): EntriesChange[] {
    const { firstIndex, texts } = this;
    if (texts.length === 0 && firstIndex > 1) return [this.changeFrom(firstIndex)];
    return texts.map((text, offset) => ({ firstIndex, fromIndex: firstIndex + offset, texts: [text] }));
  }
}

function bytesOf(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + Buffer.byteLength(text), 0);
}
