// The bug: the shop acknowledges an order before it has stored it.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { Pool } from "pg";

const db = new Pool({
  connectionString: process.env.DATABASE_URL,
  connectionTimeoutMillis: 500,
  query_timeout: 500,
});
db.on("error", console.error);

async function handle(request, response) {
  if (request.method === "GET") {
    const { rows } = await db.query("select id from orders");
    response.setHeader("content-type", "application/json").end(JSON.stringify(rows));
    return;
  }
  const { id, amount } = await json(request);
  db.query("insert into orders values ($1, $2)", [id, amount]).catch(console.error);
  response.writeHead(201).end();
}

createServer((request, response) => {
  handle(request, response).catch(() => response.writeHead(503).end());
}).listen(process.env.PORT);
