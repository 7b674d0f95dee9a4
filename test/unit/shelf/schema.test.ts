import { expect, test } from "vitest";
import { schemaError } from "../../../sim/shelf/postgres/schema.ts";

test("a mistake in a schema has a line only if PostgreSQL says where it is", () => {
  const part = { name: "./schema.sql", text: "select 1;\nselec 2;" };
  expect(schemaError(part, "wrong", "11").message).toBe("./schema.sql:2: wrong");
  expect(schemaError(part, "wrong", undefined).message).toBe("./schema.sql: wrong");
});
