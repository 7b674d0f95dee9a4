import { expect, test } from "vitest";
import { merge } from "../../../sim/services/init/existing/merge.ts";

const fileOf = (machines: string, operations: string, head = "defineSystem, program, routes"): string =>
  `import { ${head} } from "cache-sim/node";

export const system = defineSystem({
  machines: {
    ${machines},
  },
  operations: ${operations},
});
`;

const TABLE = 'routes({ "GET /a": null })';
const BASE = fileOf('api: program("./a.js", { env: { A: 1 } })', TABLE);
const NEXT = fileOf(
  'api: program("./a.js", { env: { A: 1, B: 2 } }),\n    db: redis()',
  'routes({ "GET /a": null, "GET /b": null, "GET /c": null }, { login: passwordLogin({}) })',
  "defineSystem, passwordLogin, program, redis, routes",
);
const merged = (own: string, replacesOperations = false) =>
  merge("a.sim.ts", { own, base: BASE, next: NEXT, replaced: replacesOperations ? ["operations"] : [] });

const OWN = `import { defineSystem, program, routes } from 'cache-sim/node'
// Größe 😀
const env = { A: 1 } as const
const settings = { env }
const table = {
\t'GET /a': null // mine
\t// "GET /c": null,
}
export const system = defineSystem({
\tmachines: { api: program('./a.js', { ...settings, count: 2 }) },
\toperations: { ...routes(table), mine: { run() {} } },
})
`;
const WANTED = `import { defineSystem, passwordLogin, program, redis, routes } from 'cache-sim/node'
// Größe 😀
const env = { A: 1, B: 2 } as const
const settings = { env }
const table = {
\t'GET /a': null, // mine
\t// "GET /c": null,
\t"GET /b": null,
}
export const system = defineSystem({
\tmachines: { api: program('./a.js', { ...settings, count: 2 }), db: redis() },
\toperations: { ...routes(table, {
\t  login: passwordLogin({}),
\t}), mine: { run() {} } },
})
`;

test("merging generated settings into a system file follows constants and spreads, and leaves other text unchanged", () => {
  const { text, changes } = merged(OWN);
  expect(text).toBe(WANTED);
  expect(changes.map(({ action, place }) => `${action} ${place}`)).toEqual([
    "add machines.api.env.B",
    "add machines.db",
    "add operations.GET /b",
    "add operations.login",
  ]);
});

test("merging generated settings into a system file leaves computed settings unchanged, and reports the edit to make by hand", () => {
  const { text, changes } = merged(fileOf('api: program("./a.js", { ...settingsOf("api") })', TABLE));
  expect(text).toContain('program("./a.js", { ...settingsOf("api") })');
  expect(changes[0]).toEqual({ action: "by-hand", place: "machines.api.env", code: "{ A: 1, B: 2 }" });
});

test("merging generated settings into a system file keeps the user's replaced code as a comment", () => {
  const own = fileOf('api: program("./a.js")', 'routes({ "GET /a": null }, { login: () => mine() })');
  expect(merged(own).text).toMatch(/\/\/ login: \(\) => mine\(\),\n +login: passwordLogin\(\{\}\)/);
  expect(merged(own, true).text).toMatch(
    /\/\/ operations: routes.*mine.*\n +operations: routes\(.*"GET \/b"/,
  );
});
