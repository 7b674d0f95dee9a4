import { type Application, PORT, systemOf } from "../application.ts";

export const application: Application = {
  program: "verdaccio",
  cwd: ".",
  args: ["--config", "./config.yaml", "--listen", `0.0.0.0:${PORT}`],
  visit: (name) => [
    {
      method: "PUT",
      path: `/${name}`,
      body: {
        name,
        "dist-tags": { latest: "1.0.0" },
        versions: {
          "1.0.0": { name, version: "1.0.0", dist: { tarball: `http://app/${name}/-/${name}-1.0.0.tgz` } },
        },
        _attachments: { [`${name}-1.0.0.tgz`]: { data: btoa(`files of ${name}`) } },
      },
      expected: "201 ",
    },
    { path: `/${name}`, expected: '"1.0.0"' },
    { path: `/${name}/-/${name}-1.0.0.tgz`, expected: `200 files of ${name}` },
  ],
};

export const system = systemOf(application);
