// The file of `init` sends logins of unknown users, so no operation gets a refresh token.
import { defineSystem, passwordLogin, program, routes } from "cache-sim/node";

const account = { email: "ann@example.com", password: "Simulated-1!" };

export const system = defineSystem({
  machines: {
    api: program("./server.mjs", {
      env: {
        HOST: "0.0.0.0",
        PORT: 3000,
        BCRYPT_ROUNDS: 4,
        JWT_SECRET: "development-only",
      },
    }),
  },
  operations: routes(
    {
      "POST /auth/register": { email: "email", password: "Simulated-1!" },
      "POST /auth/login": account,
      "POST /auth/refresh": { refreshToken: "string" },
      "GET /me": null,
    },
    {
      login: passwordLogin({
        signUp: ["/auth/register", account],
        signIn: ["/auth/login", account],
      }),
    },
  ),
  checks: { "no-races": "fail" },
  variants: { fixed: { summary: "without the race", env: { FIXED: "1" } } },
});
