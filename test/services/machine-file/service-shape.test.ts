import { expect, test } from "vitest";
import { servicesOf } from "../../../sim/services/machine-file/service-shape.ts";
import { wallStartOf } from "../../../sim/services/nodejs/time/wall-start.ts";
import { recordedTests } from "../../../sim/services/workloads/declarations.ts";

const withVariable = (value: unknown) => (): unknown =>
  servicesOf("shop.sim.ts", {
    system: {
      machines: { api: { program: "./server.js", env: { API_KEY: value } } },
      operations: { ping: { run: () => 1 } },
    },
  });

test("an undefined or object-valued environment variable is rejected with an explanation", () => {
  expect(withVariable(undefined)).toThrow(/env\.API_KEY: it is undefined: .*parseEnvFile/);
  expect(withVariable({})).toThrow(/env\.API_KEY: expected a string, a number or a boolean/);
});

test.each([
  "2026-12-31T00:00:00Z",
  "2026-12-31",
  "2026-12-31 01:00+01:00",
  new Date(1_798_675_200_000),
  1_798_675_200_000,
])("a system's simulated start time is accepted as %s", (value) =>
  expect(wallStartOf(value)).toBe(Date.UTC(2026, 11, 31)),
);

test.each([
  "2026-12-31T09:30:00",
  "2026-02-30",
  "31.12.2026",
  "now",
  1_798_675_200,
  new Date(Number.NaN),
  null,
])("a system's simulated start time is rejected if given as %s", (startsAt) => {
  const system = { machines: { api: { program: "./server.js" } }, operations: {}, startsAt };
  expect(() => servicesOf("shop.sim.ts", { system })).toThrow(
    /system\.startsAt: expected a time .* with its zone/,
  );
});

const withRecordedTests = (own: object) => (): unknown =>
  servicesOf("shop.sim.ts", {
    system: { machines: { api: { program: "./server.js" } }, operations: recordedTests("t.json"), ...own },
  });

test.each([
  ["invariants", { balanced: () => [] }],
  ["model", "register"],
  ["isolation", "serializable"],
])("system.%s is rejected beside recordedTests(), which would never check it", (field, value) => {
  expect(withRecordedTests({ [field]: value })).toThrow(
    new RegExp(`system\\.${field}: .*recordedTests\\(\\).*another machine file`),
  );
});

test("an empty set of invariants is accepted beside recordedTests()", () => {
  expect(withRecordedTests({ invariants: {} })).not.toThrow();
});
