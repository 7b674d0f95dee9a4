import { type Application, PORT, systemOf } from "../application.ts";

export const application: Application = {
  program: "./src/main.ts",
  env: { PORT, HOST: "0.0.0.0" },
  visit: (id) => [
    { method: "POST", path: "/orders", body: { id, size: "large", count: "2" }, expected: "201 " },
    { path: `/orders/${id}`, expected: '"count":2' },
    {
      method: "POST",
      path: "/orders",
      body: { id, size: "huge", count: 1 },
      expected: "size must be one of",
    },
  ],
};

export const system = systemOf(application);
