import { type Application, PORT, systemOf } from "../application.ts";

export const application: Application = {
  program: "node-red",
  cwd: ".",
  args: ["--userDir", ".", "--port", `${PORT}`, "--define", "uiHost=0.0.0.0", "--no-telemetry", "flows.json"],
  visit: (id) => [
    { method: "POST", path: "/shout", body: { id }, expected: `200 ${id.toUpperCase()}` },
    { path: "/flows", expected: '"http in"' },
  ],
};

export const system = systemOf(application);
