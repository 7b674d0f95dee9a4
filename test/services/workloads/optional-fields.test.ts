import { expect, test } from "vitest";
import { optionalFields } from "../../../sim/services/workloads/recorded/replay/optional-fields.ts";
import { templateOf } from "../../../sim/services/workloads/recorded/replay/template.ts";

test.each([
  ["id", "version", "price"],
  ["foo", "bar", "baz"],
  ["price", "id", "version"],
])(
  "a PATCH body's key field %s and version field %s are recognized as required, and only %s as optional",
  (key, version, content) => {
    const body = { [key]: 7, [version]: 3, [content]: 50 };
    const request = { method: "PATCH", path: "/items", query: {}, headers: {}, body };
    const template = templateOf({ ...request, name: "edit", account: "user", isSignIn: false });
    const table = { machine: "db", table: "items", keyFields: [key] };
    const effects = [
      { ...table, count: -1, row: { ...body, [content]: 20 } },
      { ...table, count: 1, row: { ...body, [version]: 4 } },
    ];
    expect(optionalFields(template, effects)).toEqual([content]);
  },
);
