import { expect, test } from "vitest";
import { validateLostWrites } from "../../../sim/cache/validation/lost-writes.ts";
import { validatePlacement } from "../../../sim/cache/validation/placement.ts";
import { validateAvailability } from "../../../sim/cache/validation/quorum-availability.ts";
import { cacheSystem } from "../../../sim/cache/cache.ts";

test("published numbers that take little come out", async () => {
  const findings = [...(await validateAvailability(cacheSystem)), ...validatePlacement(cacheSystem)];
  expect(findings.filter(({ verdict }) => verdict !== "agrees")).toEqual([]);
  expect(findings).toHaveLength(9);
});

test("more is lost by each mechanism than by the one before, as published", async () => {
  const findings = await validateLostWrites(cacheSystem);
  expect(findings.map(({ verdict }) => verdict)).toEqual(findings.map(() => "agrees"));
  const [abd, quorum, primary, lastWins] = findings.map(({ ours }) => ours);
  expect([abd, quorum]).toEqual([0, 0]);
  expect(primary).toBeGreaterThan(0);
  expect(lastWins).toBeGreaterThan(primary ?? 1);
});
