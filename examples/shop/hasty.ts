/**
 * The steps of an order as they are often written. Each is right until something else happens at the wrong
 * moment.
 */
import { db, post, redis } from "./connections.ts";
import { type Item, readItem } from "./items.ts";

const { PAYMENTS_URL, MAIL_URL } = process.env;

/** Two orders read the same number, and both take the last one. */
export async function takeFromStock(order: string, item: string): Promise<boolean> {
  const { stock } = await readItem(item);
  if (stock === 0) return false;
  await db.query("update items set stock = $1 where id = $2", [stock - 1, item]);
  await db.query("insert into orders (id, item) values ($1, $2)", [order, item]);
  return true;
}

/** After a time-out nobody knows whether the customer has paid. The next attempt is a second charge. */
export async function charge(order: string, amount: number): Promise<void> {
  await post(`${PAYMENTS_URL}/charges`, { order, amount });
}

/**
 * The lock of the worker expires while it is paused. It goes on with a number that another worker has used by
 * now.
 */
export async function numberInvoice(): Promise<number> {
  const { rows } = await db.query<{ last: number }>("select coalesce(max(number), 0) as last from invoices");
  return (rows[0]?.last ?? 0) + 1;
}

/** A worker that ends before it has noted the mail sends it again when it is back. */
export async function sendMail(order: string, invoice: number): Promise<void> {
  await post(`${MAIL_URL}/mails`, { order, text: `Thank you! This is your invoice ${invoice}.` });
}

/**
 * Between reading and remembering, somebody changes the price and clears the cache. The old price stays
 * there.
 */
export async function findItem(id: string): Promise<Item> {
  const known = await redis.get(`item:${id}`);
  if (known !== null) return JSON.parse(known) as Item;
  const item = await readItem(id);
  await redis.set(`item:${id}`, JSON.stringify(item));
  return item;
}

export async function itemChanged(id: string): Promise<void> {
  await redis.del(`item:${id}`);
}
