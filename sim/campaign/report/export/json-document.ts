/** Streams a JSON document that contains one long list, so that it never has to fit in a single string. */
export function* jsonDocument(head: string, items: Iterable<object>, tail: string): Generator<string> {
  yield head;
  let isFirst = true;
  for (const item of items) {
    yield `${isFirst ? "" : ",\n"}${JSON.stringify(item)}`;
    isFirst = false;
  }
  yield tail;
}
