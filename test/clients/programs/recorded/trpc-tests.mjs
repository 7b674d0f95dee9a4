import assert from "node:assert/strict";
import { test } from "node:test";
import superjson from "superjson";

let token = "";
/** As `httpBatchLink` sends them. */
async function batch(method, ...calls) {
  const input = JSON.stringify(
    Object.fromEntries(calls.map(([, each], at) => [at, superjson.serialize(each)])),
  );
  const url = `${process.env.SERVICE_URL}/${calls.map(([name]) => name).join()}?batch=1`;
  const headers = { "content-type": "application/json", authorization: `Bearer ${token}` };
  const response = await (method === "GET"
    ? fetch(`${url}&input=${encodeURIComponent(input)}`, { headers })
    : fetch(url, { method: "POST", headers, body: input }));
  return (await response.json()).map(({ result }) => result && superjson.deserialize(result.data));
}

void test("adds a task to a project", async () => {
  const account = { email: "marta@realmail.test", password: "Hunter2-is-m1ne" };
  await batch("POST", ["auth.signUp", account]);
  [token] = await batch("POST", ["auth.login", account]);
  const [project] = await batch("POST", [
    "project.create",
    { name: "The papers of a divorce".slice(0, 21), colour: "red" },
  ]);
  const [task] = await batch("POST", [
    "task.add",
    { projectId: project.id, title: "Call Piotr", due: new Date("2027-03-01"), cents: 5n },
  ]);
  const results = await batch(
    "GET",
    ["project.byId", project.id],
    ["task.get", { id: task.id }],
    ["project.list"],
  );
  assert.equal(results[1].title, "Call Piotr");
  await batch("POST", ["task.delete", { id: task.id }]);
});
