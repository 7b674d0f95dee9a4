import { expect, test } from "vitest";
import { servicesOf } from "../../../sim/services/machine-file/service-shape.ts";

const withVariable = (value: unknown) => (): unknown =>
  servicesOf("shop.sim.ts", {
    system: {
      machines: { api: { program: "./server.js", env: { API_KEY: value } } },
      operations: { ping: { run: () => 1 } },
    },
  });

test("says what is wrong with a variable of a program", () => {
  expect(withVariable(undefined)).toThrow(/env\.API_KEY: it is undefined: .*parseEnvFile/);
  expect(withVariable({})).toThrow(/env\.API_KEY: expected a text, a number or a boolean/);
});
