import { Worker } from "bullmq";
import { first, pool, query } from "../shared/mysql.mjs";
import { repeat } from "../shared/repeat.mjs";
import { FIXED } from "../shared/settings.mjs";
import { connect, enqueue, log } from "./queue.mjs";

async function transaction(work) {
  const connection = await pool.getConnection();
  try {
    await connection.beginTransaction();
    await work(connection);
    await connection.commit();
    connection.release();
  } catch (error) {
    connection.destroy(); // closing the connection rolls back
    throw error;
  }
}

async function runImport(db, id) {
  const row = await first(db, `select * from imports where id = ? ${FIXED ? "for update" : ""}`, [id]);
  if (!row || row.status === "done") return;
  await query(db, "update imports set status = 'running' where id = ?", [id]);
  for (const { name, email } of JSON.parse(row.contacts)) {
    const values = [row.list_id, name.trim(), email.toLowerCase()];
    await query(db, "insert into contacts (list_id, name, email) values (?, ?, ?)", values);
  }
  await query(db, "update imports set status = 'done' where id = ?", [id]);
}

async function enqueueOverdue() {
  const sql = "select id from imports where status <> 'done' and created_at < now() - interval 10 second";
  for (const { id } of await query(pool, sql)) await enqueue(id);
}

const handle = ({ data }) => (FIXED ? transaction((db) => runImport(db, data.id)) : runImport(pool, data.id));
const worker = new Worker("imports", handle, { connection: connect({ maxRetriesPerRequest: null }) });
worker.on("error", log);
process.on("SIGTERM", () => void worker.close().finally(() => process.exit(0)));
void repeat(5000, enqueueOverdue);
