// The file of `init` sends no tags, since they are optional.
import { defineSystem, postgres, program, routes } from "cache-sim/node";

export const system = defineSystem({
  machines: {
    api: program("./server.mjs", {
      env: {
        HOST: "0.0.0.0",
        PORT: 3000,
        DATABASE_URL: "postgres://app:app@db:5432/app",
      },
    }),
    db: postgres({ server: "installed", schema: "./schema.sql" }),
  },
  operations: routes({
    "POST /links": { longUrl: "url", tags: ["string"] },
    "GET /links/:id": null,
    "DELETE /links/:id": null,
    "GET /tags": null,
  }),
  checks: { "no-races": "fail" },
  variants: { fixed: { summary: "without the race", env: { FIXED: "1" } } },
});
