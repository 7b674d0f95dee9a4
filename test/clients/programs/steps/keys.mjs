// Prints all headers, as a logger does. With `READS`, it also looks for a key that it has seen, but never remembers one.
import { appendFileSync, mkdirSync, readdirSync } from "node:fs";
import express from "express";

mkdirSync("orders", { recursive: true });
const known = new Set();
const app = express();
app.use((request, _response, next) => {
  console.log(JSON.stringify(request.headers));
  next();
});
app.get("/keys", (_request, response) => {
  response.json(readdirSync("orders").length);
});
app.post("/keys", (request, response) => {
  const isRepeat = process.env.READS === "1" && known.has(request.get("Idempotency-Key"));
  if (!isRepeat) appendFileSync(`orders/${readdirSync("orders").length}`, "x");
  response.status(201).end();
});
app.listen(80);
