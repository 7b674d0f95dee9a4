/** The transitive closure of a growing acyclic graph, stored as a bit matrix. */
export interface Reachability {
  has(from: number, to: number): boolean;
  /** Adds an edge and updates the closure. The edge must not create a cycle. */
  add(from: number, to: number): void;
  copy(): Reachability;
}

export function createReachability(placeCount: number, bits?: Int32Array): Reachability {
  const width = Math.ceil(placeCount / 32);
  const rows = bits ?? new Int32Array(placeCount * width);

  function has(from: number, to: number): boolean {
    return from === to || (((rows[from * width + (to >>> 5)] as number) >>> (to & 31)) & 1) === 1;
  }

  function add(from: number, to: number): void {
    if (has(from, to)) return;
    const source = to * width;
    const word = to >>> 5;
    const bit = 1 << (to & 31);
    for (let place = 0; place < placeCount; place++) {
      if (!has(place, from)) continue;
      const row = place * width;
      if (((rows[row + word] as number) & bit) !== 0) continue;
      for (let index = 0; index < width; index++) {
        rows[row + index] = (rows[row + index] as number) | (rows[source + index] as number);
      }
      rows[row + word] = (rows[row + word] as number) | bit;
    }
  }

  return { has, add, copy: () => createReachability(placeCount, rows.slice()) };
}
