import { type Application, PORT, systemOf } from "../application.ts";

export const application: Application = {
  program: "prism",
  cwd: ".",
  args: ["mock", "api.json", "--host", "0.0.0.0", "--port", `${PORT}`],
  visit: () => [
    { path: "/pets", expected: "Rex" },
    { path: "/none", expected: "404 " },
  ],
};

export const system = systemOf(application);
