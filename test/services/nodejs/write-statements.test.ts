import { expect, test } from "vitest";
import { unreachedWrites } from "../../../sim/engine/contract/code-coverage.ts";
import { addCounters } from "../../../sim/services/nodejs/program/transform/counters.ts";
import { defined } from "../../support/defined.ts";

function unreachedIn(body: string, linesThatRan: number[] = []) {
  const { points } = defined(addCounters(`async function* handle() {\n${body}\n}`));
  const counts = points.map(([, line]) => Number(linesThatRan.includes(line)));
  return unreachedWrites([{ file: "app.js", points, counts }]);
}

test.each([
  "await pool.query('INSERT INTO notes VALUES ($1)', [id])",
  "db.prepare('insert or ignore into tags values (?)').run(tag)",
  "const rows = await sql`update ${table} as t set n = ${n}`",
  "return this.prisma.user.delete({ where })",
  "yield repository.save(user)",
  "await db.update(users).set(values).where(isOwn)",
  "await Promise.all([user.save(), notify()])",
  "user.save((error) => next(error))",
  "Note.create(body).then((note) => response.json(note))",
  "await redis.hSet(key, field, value)",
  "await redis.multi().incr(key).exec()",
  "await user?.destroy()",
  "await writeFile(path, text)",
  "fs.writeFileSync(path, text)",
  "const drop = (id) => knex('notes').where({ id }).del()",
])("the statement %s is detected as a write", (body) => {
  expect(unreachedIn(body)).toEqual(["app.js:2"]);
});

test.each([
  "await pool.query('SELECT * FROM notes FOR UPDATE')",
  "throw new Error('Update the note first')",
  "sessions.delete(id)",
  "return createHash('sha256').update(text).digest('hex')",
  "return Object.create(null)",
  "await Note.find().sort('title')",
  "return response.set('etag', tag).json(note)",
  "await redis.get(key)",
  "fs.readFileSync(path)",
])("the statement %s is not detected as a write", (body) => {
  expect(unreachedIn(body)).toEqual([]);
});

test("only the innermost write statements that never ran are reported as unreached", () => {
  const body = [
    "await order.save();",
    "if (isRefund) {",
    "  await transaction(async () => {",
    "    await refunds.insertOne(refund);",
    "    await order.deleteOne();",
    "  });",
    "}",
  ];
  expect(unreachedIn(body.join("\n"), [2])).toEqual(["app.js:5,6"]);
});
