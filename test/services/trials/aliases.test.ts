import { expect, test } from "vitest";
import { Secrets } from "../../../sim/engine/text/secrets.ts";
import { aliasesBetween, renamed } from "../../../sim/services/trials/aliases.ts";

test("generated values get their first names back, and texts of rows in another order stay", () => {
  const first = [{ id: "a1b2c3d4e5" }, { environment: "development" }, { environment: "production" }];
  const now = [{ id: "f6e5d4c3b2" }, { environment: "production" }, { environment: "development" }];
  expect(renamed(["/flags/f6e5d4c3b2", "production"], aliasesBetween(now, first))).toEqual([
    "/flags/a1b2c3d4e5",
    "production",
  ]);
});

test.each(["originalMa…", "[hidden]"])(
  "a step that ends with %s inside a cookie hides nothing in the next",
  (end) => {
    const next = `  B  update "feature_strategies" set "archived_at" = null where "name" = 'flag-one'`;
    const steps = [String.raw`  A  select sess from sessions → {"sess":"{\"cookie\":{\"${end}`, next];
    expect(new Secrets().hide(steps.join("\n")).split("\n")[1]).toBe(next);
  },
);
