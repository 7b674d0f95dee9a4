/** The same steps, repaired. */
import { db, post, redis } from "./connections.ts";
import { type Item, readItem } from "./items.ts";

const { PAYMENTS_URL, MAIL_URL } = process.env;

/** One statement looks and takes, so nothing comes between. */
export async function takeFromStock(order: string, item: string): Promise<boolean> {
  const { rowCount } = await db.query(
    `with taken as (update items set stock = stock - 1 where id = $2 and stock > 0 returning id)
     insert into orders (id, item) select $1, id from taken`,
    [order, item],
  );
  return rowCount === 1;
}

/** The provider knows by the key that it is the same charge. */
export async function charge(order: string, amount: number): Promise<void> {
  await post(`${PAYMENTS_URL}/charges`, { order, amount }, { "idempotency-key": order });
}

/**
 * The database counts, and each order keeps its number. The lock only saves work that would be done twice.
 */
export async function numberInvoice(order: string): Promise<number> {
  await db.query(
    `with next as (update counters set invoices = invoices + 1 returning invoices)
     insert into invoices select $1, invoices from next on conflict do nothing`,
    [order],
  );
  const { rows } = await db.query<{ number: number }>("select number from invoices where order_id = $1", [
    order,
  ]);
  return rows[0]?.number ?? 0;
}

export async function sendMail(order: string, invoice: number): Promise<void> {
  const mail = { order, text: `Thank you! This is your invoice ${invoice}.` };
  await post(`${MAIL_URL}/mails`, mail, { "idempotency-key": order });
}

/** Keeps what is newer. Whoever changes an item may end before it says so, hence the expiry. */
const REMEMBER = `
  local known = redis.call("GET", KEYS[1])
  if known and tonumber(string.match(known, "%d+")) >= tonumber(ARGV[1]) then return 0 end
  redis.call("SET", KEYS[1], ARGV[1] .. " " .. ARGV[2], "PX", 2000)
  return 1`;

async function remember(item: Item): Promise<void> {
  await redis.eval(REMEMBER, 1, `item:${item.id}`, item.version, JSON.stringify(item));
}

export async function findItem(id: string): Promise<Item> {
  const known = await redis.get(`item:${id}`);
  if (known !== null) return JSON.parse(known.slice(known.indexOf(" "))) as Item;
  const item = await readItem(id);
  await remember(item);
  return item;
}

export async function itemChanged(id: string): Promise<void> {
  await remember(await readItem(id));
}
