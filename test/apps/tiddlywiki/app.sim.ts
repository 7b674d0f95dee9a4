import { type Application, PORT, systemOf } from "../application.ts";

export const application: Application = {
  program: "tiddlywiki",
  cwd: ".",
  args: [".", "--listen", "host=0.0.0.0", `port=${PORT}`],
  visit: (title) => [
    {
      method: "PUT",
      path: `/recipes/default/tiddlers/${title}`,
      headers: { "x-requested-with": "TiddlyWiki" },
      body: { title, text: "''bold''" },
      expected: "204 ",
    },
    { path: `/recipes/default/tiddlers/${title}`, expected: "bold" },
  ],
};

export const system = systemOf(application);
