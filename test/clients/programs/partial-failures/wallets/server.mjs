import express from "express";
import { z } from "zod";
import { found, refuse, rowId } from "../shared/errors.mjs";
import { first, pool, transaction } from "../shared/postgres.mjs";
import { serveExpress } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";

const WalletInput = z.object({ owner: z.string().min(1).max(100) });
const NewEntry = z.object({
  amountCents: z.int().positive().max(1_000_000),
  memo: z.string().max(200).default(""),
});

/** Takes the key, or returns the response of the request that has it. */
async function claim(db, key, request) {
  const sql = "insert into idempotency_keys (key, request) values ($1, $2) on conflict do nothing";
  if ((await db.query(sql, [key, request])).rowCount === 1) return undefined;
  const earlier = await first(db, "select * from idempotency_keys where key = $1", [key]);
  if (earlier && earlier.request !== request) throw refuse(422, "this key was used for another request");
  if (!earlier?.response) throw refuse(409, "a request with this key is in progress");
  return earlier.response;
}

async function once(request, work) {
  const key = request.get("Idempotency-Key");
  if (!key) return transaction(work);
  const fingerprint = `${request.path} ${JSON.stringify(request.body)}`;
  async function workAndRemember(db) {
    const result = await work(db);
    await db.query("update idempotency_keys set response = $2 where key = $1", [key, result]);
    return result;
  }
  if (FIXED) return transaction(async (db) => (await claim(db, key, fingerprint)) ?? workAndRemember(db));
  const replay = await claim(pool, key, fingerprint);
  if (replay) return replay;
  try {
    return await transaction(workAndRemember);
  } catch (error) {
    await pool.query("delete from idempotency_keys where key = $1 and response is null", [key]);
    throw error;
  }
}

async function book(db, id, amountCents, memo) {
  const wallet = found(await first(db, "select * from wallets where id = $1 for update", [id]));
  if (Number(wallet.balance_cents) + amountCents < 0) throw refuse(409, "insufficient funds");
  await db.query("update wallets set balance_cents = balance_cents + $2 where id = $1", [id, amountCents]);
  const sql = "insert into entries (wallet_id, amount_cents, memo) values ($1, $2, $3) returning *";
  return first(db, sql, [id, amountCents, memo]);
}

const app = express().use(express.json());
app.post("/wallets", async (request, response) => {
  const { owner } = WalletInput.parse(request.body);
  response
    .status(201)
    .json(await first(pool, "insert into wallets (owner) values ($1) returning *", [owner]));
});
app.get("/wallets/:id", async (request, response) => {
  response.json(found(await first(pool, "select * from wallets where id = $1", [rowId(request.params.id)])));
});
app.patch("/wallets/:id", async (request, response) => {
  const { owner } = WalletInput.parse(request.body);
  const sql = "update wallets set owner = $2 where id = $1 returning *";
  response.json(found(await first(pool, sql, [rowId(request.params.id), owner])));
});
app.post("/wallets/:id/deposits", async (request, response) => {
  const id = rowId(request.params.id);
  const { amountCents, memo } = NewEntry.parse(request.body);
  response.status(201).json(await once(request, (db) => book(db, id, amountCents, memo)));
});
app.post("/wallets/:id/withdrawals", async (request, response) => {
  const id = rowId(request.params.id);
  const { amountCents, memo } = NewEntry.parse(request.body);
  response.status(201).json(await once(request, (db) => book(db, id, -amountCents, memo)));
});
app.get("/wallets/:id/entries", async (request, response) => {
  const sql = "select * from entries where wallet_id = $1 order by id";
  response.json((await pool.query(sql, [rowId(request.params.id)])).rows);
});
serveExpress(app);
