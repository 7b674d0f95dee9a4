/** What the two banks share: clients move money between accounts, and log each transfer in the same transaction. */
export const transferInput = (draw, id) => ({ id, from: draw.int("from", 1, 3), to: draw.int("to", 1, 3) });

/** One connection pool for the life of the clients' machine. */
export function pooled(connect) {
  let pool;
  return () =>
    (pool ??= connect().catch((error) => {
      pool = undefined;
      throw error;
    }));
}

export const invariants = {
  "transfers are atomic and durable": ({ history }) => {
    const books = history.findLast(({ f, output }) => f === "books" && output !== null)?.output;
    if (books === undefined) return [];
    const lost = history.filter(
      ({ f, id, result }) => f === "transfer" && result === "ok" && !books.ids.includes(id),
    );
    return books.total === 0 ? lost.map(({ id }) => `${id} is lost`) : `the total is ${books.total}`;
  },
};
