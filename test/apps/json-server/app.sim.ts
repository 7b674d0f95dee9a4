import { type Application, PORT, systemOf } from "../application.ts";

export const application: Application = {
  program: "json-server",
  cwd: ".",
  args: ["db.json", "--port", `${PORT}`],
  visit: (title) => [
    { method: "POST", path: "/posts", body: { title }, expected: "201 " },
    { path: `/posts?title=${title}`, expected: `"${title}"` },
  ],
};

export const system = systemOf(application);
