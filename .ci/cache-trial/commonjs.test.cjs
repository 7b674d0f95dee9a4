test("Jest requires the cache", () => require("./commonjs.cjs")(), 120_000);
