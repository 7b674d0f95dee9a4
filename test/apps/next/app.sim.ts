import { type Application, PORT, systemOf } from "../application.ts";

export const application: Application = {
  program: "./.next/standalone/next/server.js",
  env: { PORT, HOSTNAME: "0.0.0.0" },
  visit: (id) => [
    { path: `/?name=${id}`, expected: `<h1>${id}</h1>` },
    { method: "POST", path: "/api/sum", body: [1, 2, 3], expected: '200 {"sum":6}' },
  ],
};

export const system = systemOf(application);
