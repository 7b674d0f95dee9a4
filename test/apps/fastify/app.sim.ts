import { type Application, PORT, systemOf } from "../application.ts";

export const application: Application = {
  program: "./server.mjs",
  env: { PORT, HOST: "0.0.0.0" },
  visit: (id) => [
    { method: "PUT", path: `/notes/${id}`, body: { text: id }, expected: "200 " },
    { path: `/notes/${id}`, expected: `200 ${id}` },
    { method: "PUT", path: `/notes/${id}`, body: {}, expected: "required property 'text'" },
  ],
};

export const system = systemOf(application);
