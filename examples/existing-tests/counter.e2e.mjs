import assert from "node:assert/strict";
import { test } from "node:test";

async function increment() {
  const response = await fetch("http://localhost:3000/count", { method: "POST" });
  assert.equal(response.status, 200);
  return response.json();
}

await test("counts up", async () => {
  const first = await increment();
  assert.equal(await increment(), first + 1);
});
