export interface PeekedText {
  readonly beginning: string;
  readonly text: AsyncGenerator<string>;
}

/** @param lengthMin the minimum number of characters to peek at, not counting leading whitespace */
export async function peekText(chunks: AsyncIterable<string>, lengthMin: number): Promise<PeekedText> {
  const iterator = chunks[Symbol.asyncIterator]();
  const held: string[] = [];
  let length = 0;
  let isEnded = false;
  while (length < lengthMin && !isEnded) {
    const next = await iterator.next();
    if (next.done === true) isEnded = true;
    else {
      held.push(next.value);
      length += length === 0 ? next.value.trimStart().length : next.value.length;
    }
  }
  async function* text(): AsyncGenerator<string> {
    yield* held.splice(0);
    if (!isEnded) yield* { [Symbol.asyncIterator]: () => iterator };
  }
  return { beginning: held.join(""), text: text() };
}
