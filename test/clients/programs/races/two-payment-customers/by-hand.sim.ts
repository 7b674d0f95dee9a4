// The provider in the file of `init` answers without ids.
import { defineSystem, http, postgres, program, routes } from "cache-sim/node";

export const system = defineSystem({
  machines: {
    api: program("./server.mjs", {
      env: {
        HOST: "0.0.0.0",
        PORT: 3000,
        DATABASE_URL: "postgres://app:app@db:5432/app",
        PAYMENTS_URL: "https://api.payments.example",
        PAYMENTS_KEY: "development-only",
      },
    }),
    db: postgres({ server: "installed", schema: "./schema.sql" }),
    "api.payments.example": http({
      state: () => ({ customers: [] as unknown[], payments: [] as unknown[] }),
      routes: {
        "POST /v1/customers": ({ body, state }) => ({ id: `cus_${state.customers.push(body)}` }),
        "POST /v1/billing_portal/sessions": () => ({ url: "https://billing.payments.example/session" }),
        "POST /v1/payment_intents": ({ body, state }) => ({ id: `pi_${state.payments.push(body)}` }),
      },
    }),
  },
  operations: routes({
    "POST /accounts": { email: "email" },
    "GET /accounts/:id": null,
    "POST /accounts/:id/billing-portal": {},
    "POST /accounts/:id/purchases": { amountCents: "integer" },
    "GET /accounts/:id/purchases": null,
  }),
  checks: { "no-races": "fail" },
  variants: { fixed: { summary: "without the race", env: { FIXED: "1" } } },
});
