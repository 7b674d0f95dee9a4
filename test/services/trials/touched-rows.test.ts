import { expect, test } from "vitest";
import type { Effect } from "../../../sim/services/stores/effect.ts";
import { touchedRows } from "../../../sim/services/trials/touched-rows.ts";
import { added, answer, changed } from "./race-data.ts";

test("a row keeps its name if the step that created it also fills a cache when it is repeated", () => {
  const { request } = answer(200);
  const namesAfter = (...effects: Effect[]): string[] => [
    ...touchedRows(request, changed({ n: 0 }, { n: 1 }), [{ request, body: null, effects }]).keys(),
  ];
  const item = added("items", { id: 1 });
  const cached = { ...added("roles:*", { id: "roles:7" }), isTemporary: true };
  expect(namesAfter(item)).toHaveLength(1);
  expect(namesAfter(cached, item)).toEqual(namesAfter(item));
});
