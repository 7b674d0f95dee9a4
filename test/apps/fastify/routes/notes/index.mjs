export default async function (app) {
  const schema = { body: { type: "object", required: ["text"] } };
  app.put("/:id", { schema }, async ({ params, body }) => app.notes.set(params.id, body.text).size);
  app.get("/:id", async ({ params }) => app.notes.get(params.id));
}
