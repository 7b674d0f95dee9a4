// The file of `init` excludes the logout.
import { defineSystem, passwordLogin, postgres, program, redis, routes } from "cache-sim/node";

const account = { email: "ann@example.com", password: "Simulated-1!" };

export const system = defineSystem({
  machines: {
    api: program("./server.mjs", {
      env: {
        HOST: "0.0.0.0",
        PORT: 3000,
        DATABASE_URL: "postgres://app:app@db:5432/app",
        REDIS_URL: "redis://redis:6379",
        BCRYPT_ROUNDS: 4,
        SESSION_SECRET: "development-only",
      },
    }),
    db: postgres({ server: "installed", schema: "./schema.sql" }),
    redis: redis(),
  },
  operations: routes(
    {
      "POST /register": { email: "email", password: "Simulated-1!" },
      "POST /login": account,
      "POST /logout": {},
      "GET /bookmarks": null,
      "POST /bookmarks": { title: "string", url: "url" },
    },
    {
      login: passwordLogin({
        signUp: ["/register", account],
        signIn: ["/login", account],
      }),
    },
  ),
  checks: { "no-races": "fail" },
  variants: { fixed: { summary: "without the race", env: { FIXED: "1" } } },
});
