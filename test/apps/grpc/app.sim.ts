import { program } from "cache-sim/node";
import { type Application, systemOf } from "../application.ts";
import { PORT } from "../visit.ts";

const HOST = "0.0.0.0";

export const application: Application = {
  program: "./gateway.mjs",
  env: { PORT, HOST, BACKEND: "numbers" },
  visit: () => [
    { path: "/square", expected: "200 49" },
    { path: "/sums", expected: "200 1,3,6" },
    { path: "/hang", expected: "200 deadline" },
  ],
};

const gateway = systemOf(application);

export const system = {
  ...gateway,
  machines: { ...gateway.machines, numbers: program("./server.mjs", { env: { HOST } }) },
};
