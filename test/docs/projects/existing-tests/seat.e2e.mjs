import assert from "node:assert/strict";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { test } from "node:test";
import { server } from "./app.mjs";

await once(server, "listening");
const book = () => fetch(`http://127.0.0.1:${server.address().port}/bookings`, { method: "POST" });

await test("books the seat", async () => {
  assert.equal((await book()).status, 201);
});
server.close();
rmSync("seat.txt");
