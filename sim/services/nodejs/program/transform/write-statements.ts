/**
 * Guesses from its syntax whether a statement writes to a data store, by recognizing SQL and common client
 * APIs. Syntax is all we have for code that never ran. The result only points readers to code, and never
 * decides whether a check passes.
 */
import { exists, hasFlag } from "@ioredis/commands";
import { forEachChild, type Node } from "../../../../engine/files/syntax.ts";

/**
 * The names of methods that write, grouped by library. A name that several libraries share is listed once.
 */
const METHODS: ReadonlySet<string> = new Set(
  Object.values({
    prisma:
      "create createMany createManyAndReturn update updateMany updateManyAndReturn upsert delete deleteMany",
    mongodb:
      "insertOne insertMany updateOne replaceOne deleteOne bulkWrite findOneAndUpdate findOneAndReplace findOneAndDelete",
    mongoose: "save bulkSave remove findByIdAndUpdate findByIdAndDelete findByIdAndRemove findOneAndRemove",
    sequelize: "bulkCreate findOrCreate destroy increment decrement",
    typeorm: "insert softDelete softRemove",
    knex: "del batchInsert",
    kysely: "insertInto updateTable deleteFrom",
    fs: "writeFile appendFile rename unlink rm",
  }).flatMap((names) => names.split(" ")),
);

const SQL_WRITE =
  /^\s*(?:(?:insert|replace|merge)(?:\s+\w+){0,2}\s+into|delete\s+from|update(?:\s+\S+){1,3}\s+set)\s/i;

/** Checks a statement or an arrow function's expression body, ignoring nested statements and functions. */
export function isWriteStatement(node: Node): boolean {
  return hasWrite(node, node.type.endsWith("Expression"));
}

/**
 * @param isWaitedFor whether the result is awaited or returned, which distinguishes `await user.delete()`
 * from `map.delete(key)`
 */
function hasWrite(node: Node, isWaitedFor: boolean): boolean {
  if (node.type.includes("Function")) return false;
  if (node.type === "Literal") return typeof node.value === "string" && SQL_WRITE.test(node.value);
  if (node.type === "TemplateLiteral" && SQL_WRITE.test(node.quasis.map(({ value }) => value.raw).join("?")))
    return true;
  if (node.type === "CallExpression" && isWriteCall(node, isWaitedFor)) return true;
  // `yield` counts too, because compilers turn `await` into `yield`.
  const waits = ["AwaitExpression", "YieldExpression", "ReturnStatement"].includes(node.type);
  let isFound = false;
  forEachChild(node, (child, field) => {
    if (child.type.endsWith("Statement") || child.type === "SwitchCase") return;
    isFound ||= hasWrite(child, waits || (isWaitedFor && field !== "callee"));
  });
  return isFound;
}

/** Checks every method in a call chain such as `db.update(users).set(values).where(condition)`. */
function isWriteCall(call: Extract<Node, { type: "CallExpression" }>, isWaitedFor: boolean): boolean {
  const methods: string[] = [];
  let receiver: Node = call;
  while (receiver.type === "CallExpression" && receiver.callee.type === "MemberExpression") {
    const { property, object, computed }: Extract<Node, { type: "MemberExpression" }> = receiver.callee;
    if (!computed && property.type === "Identifier") methods.push(property.name);
    receiver = object;
  }
  if (receiver.type === "CallExpression" && receiver.callee.type === "Identifier")
    methods.push(receiver.callee.name);
  const [last = ""] = methods;
  if (last.endsWith("Sync")) return METHODS.has(last.slice(0, -"Sync".length));
  const hasCallback = call.arguments.at(-1)?.type.includes("Function") === true;
  const isOfLanguage = receiver.type === "Identifier" && ["Object", "Reflect"].includes(receiver.name);
  if (!(isWaitedFor || hasCallback) || isOfLanguage || methods.includes("digest")) return false;
  return (
    methods.some((name) => METHODS.has(name)) ||
    (methods.includes("multi") ? methods : [last]).some(isRedisWrite)
  );
}

/** Redis flags `SORT` as a write, but it is excluded because arrays and queries also have a `sort` method. */
function isRedisWrite(method: string): boolean {
  const command = method.toLowerCase();
  return command !== "sort" && exists(command) && hasFlag(command, "write");
}
