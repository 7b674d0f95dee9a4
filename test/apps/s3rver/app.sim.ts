import { type Application, PORT, systemOf } from "../application.ts";

export const application: Application = {
  program: "s3rver",
  cwd: ".",
  args: [
    "--directory",
    "./data",
    "--address",
    "0.0.0.0",
    "--port",
    `${PORT}`,
    "--no-vhost-buckets",
    "--configure-bucket",
    "files",
  ],
  visit: (id) => [
    { method: "PUT", path: `/files/${id}`, body: id, expected: "200 " },
    { path: `/files/${id}`, expected: `200 "${id}"` },
  ],
};

export const system = systemOf(application);
