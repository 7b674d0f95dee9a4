import { describe, test } from "vitest";
import { EDGES, expectNoAlarm } from "../../support/edges.ts";

describe("an edge check finds nothing wrong with the cache", () => {
  test.each(EDGES)("%s", (_, check) => expectNoAlarm(check, 3));
});
