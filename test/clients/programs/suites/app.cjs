// A correct set of names, kept as files.
const { existsSync, rmSync, writeFileSync } = require("node:fs");
const { createServer } = require("node:http");

module.exports = createServer(({ method, url }, response) => {
  const file = `name-${url.slice(1)}`;
  const exists = existsSync(file);
  if (method === "POST") writeFileSync(file, "");
  if (method === "DELETE") rmSync(file, { force: true });
  response.statusCode = method === "POST" ? (exists ? 409 : 201) : exists ? 200 : 404;
  response.end(require("node:os").hostname());
});
if (require.main === module) module.exports.listen(3000);
