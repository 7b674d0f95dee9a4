import assert from "node:assert/strict";
import { test } from "node:test";
import request from "supertest";

void test("adds a task to a project", async () => {
  let token = "";
  const send = async (query, variables) =>
    (
      await request(process.env.SERVICE_URL)
        .post("/graphql")
        .set("authorization", `Bearer ${token}`)
        .send({ query, variables })
    ).body.data;
  const input = { email: "marta@realmail.test", password: "Hunter2-is-m1ne" };
  await send("mutation SignUp($input: Account!) { signUp(input: $input) }", { input });
  ({ token } = (
    await send(
      `mutation { login(input: { email: "${input.email}", password: "${input.password}" }) { token } }`,
    )
  ).login);
  const { project } = (
    await send(
      'mutation { createProject(input: { name: "Divorce papers", colour: RED }) { project { id } } }',
    )
  ).createProject;
  const add =
    "mutation Add($projectId: ID!, $title: String!) { task: addTaskToProject(projectId: $projectId, title: $title) { __typename ... on Task { id } ... on FullError { message } } }";
  const { task } = await send(add, { projectId: project.id, title: "Call Piotr" });
  assert.ok(await send(`{ task(id: ${task.id}) { title } }`));
  await send("query Project($id: ID!) { project(id: $id) { name } }", { id: project.id });
  await send("mutation Delete($id: ID!) { deleteTask(id: $id) }", { id: task.id });
  assert.equal(await send("mutation { unknownField }"), undefined);
  await send("mutation { logout }");
});
