/** Whole numbers in one block of memory that grows: a history has millions of them. */
export interface Column {
  data: Int32Array;
  length: number;
}

export function createColumn(capacity = 64): Column {
  return { data: new Int32Array(capacity), length: 0 };
}

/** @returns the place of the number */
export function push(column: Column, value: number): number {
  if (column.length === column.data.length) {
    const larger = new Int32Array(2 * column.length);
    larger.set(column.data);
    column.data = larger;
  }
  column.data[column.length] = value;
  return column.length++;
}

/** The number at a place that exists. */
export function at(column: Column, place: number): number {
  return column.data[place] as number;
}
