/** A growable array of 32-bit integers, for storing the millions of values of a history compactly. */
export interface Column {
  data: Int32Array;
  length: number;
}

export function createColumn(capacity = 64): Column {
  return { data: new Int32Array(capacity), length: 0 };
}

export function push(column: Column, value: number): number {
  if (column.length === column.data.length) {
    const larger = new Int32Array(2 * column.length);
    larger.set(column.data);
    column.data = larger;
  }
  column.data[column.length] = value;
  return column.length++;
}

/** Reads an element without checking bounds. */
export function at(column: Column, place: number): number {
  return column.data[place] as number;
}
