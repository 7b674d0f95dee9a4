import Fastify from "fastify";
import { DataTypes, Sequelize } from "sequelize";
import { found, rowId } from "../shared/errors.mjs";
import { serveFastify } from "../shared/serve.mjs";
import { FIXED } from "../shared/settings.mjs";

const { INTEGER, TEXT } = DataTypes;
const db = new Sequelize(process.env.DATABASE_URL, {
  logging: false,
  pool: { max: 10, acquire: 5000 },
  define: { timestamps: false, underscored: true },
});
const Board = db.define("board", { title: TEXT });
const Task = db.define("task", { boardId: INTEGER, title: TEXT, stage: TEXT, position: INTEGER });

const takes = (properties) => ({
  schema: { body: { type: "object", required: Object.keys(properties), properties } },
});
const title = { type: "string", minLength: 1, maxLength: 200 };
const stage = { type: "string", enum: ["todo", "doing", "done"] };

async function lockRow(model, { params, transaction }) {
  return found(await model.findByPk(rowId(params.id), { transaction, lock: true }));
}

// Each request that writes has one transaction.
async function endTransaction(request, reply) {
  const { transaction } = request;
  request.transaction = null;
  if (transaction) await (reply.statusCode < 400 ? transaction.commit() : transaction.rollback());
}

const app = Fastify().decorateRequest("transaction", null);
app.addHook("preHandler", async (request) => {
  if (!["GET", "HEAD"].includes(request.method)) request.transaction = await db.transaction();
});
app.addHook(FIXED ? "onSend" : "onResponse", endTransaction);

app.post("/boards", takes({ title }), async ({ body, transaction }, reply) => {
  const board = await Board.create({ title: body.title }, { transaction });
  return reply.code(201).send(board);
});
app.get("/boards", () => Board.findAll({ order: ["id"] }));
app.get("/boards/:id", async ({ params }) => found(await Board.findByPk(rowId(params.id))));
app.delete("/boards/:id", async (request, reply) => {
  const board = await lockRow(Board, request);
  await board.destroy({ transaction: request.transaction });
  return reply.code(204).send();
});
app.post("/boards/:id/tasks", takes({ title }), async (request, reply) => {
  const { body, transaction } = request;
  const { id: boardId } = await lockRow(Board, request);
  const position = ((await Task.max("position", { where: { boardId }, transaction })) ?? 0) + 1;
  const task = await Task.create({ boardId, title: body.title, stage: "todo", position }, { transaction });
  return reply.code(201).send(task);
});
app.get("/boards/:id/tasks", async ({ params }) =>
  Task.findAll({ where: { boardId: rowId(params.id) }, order: ["position"] }),
);
app.get("/tasks/:id", async ({ params }) => found(await Task.findByPk(rowId(params.id))));
app.put("/tasks/:id", takes({ title, stage }), async (request) => {
  const { body, transaction } = request;
  const task = await lockRow(Task, request);
  return task.update({ title: body.title, stage: body.stage }, { transaction });
});
await serveFastify(app);
