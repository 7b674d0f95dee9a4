import { expect, test } from "vitest";
import { untestedPairsLine } from "../../../sim/services/report/tested.ts";

const row = (request: string, untested: number) => ({ request, held: 3, warned: 0, failed: 0, untested });

test("the verdict names the requests whose races were not tested", () => {
  expect(untestedPairsLine([row("POST /a", 2), row("PUT /b", 0), row("PUT /c", 1)])).toMatch(
    /^Not tried, since they never overlapped .*: some pairs with POST \/a, PUT \/c$/,
  );
  expect(untestedPairsLine([row("POST /a", 0)])).toBeNull();
});
