import pg from "pg";

export const pool = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  connectionTimeoutMillis: 5000,
  query_timeout: 5000,
  idle_in_transaction_session_timeout: 10_000,
});
pool.on("error", (error) => console.error("idle connection:", error.message));
pool.on("connect", (client) => client.on("error", () => {}));

export const first = async (db, sql, values) => (await db.query(sql, values)).rows[0];

export async function transaction(work) {
  const client = await pool.connect();
  try {
    await client.query("begin");
    const result = await work(client);
    await client.query("commit");
    client.release();
    return result;
  } catch (error) {
    client.release(true); // closing the connection rolls back
    throw error;
  }
}
