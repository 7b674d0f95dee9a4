// Uses the cache from CommonJS. The trial runs this on Node.js, in Jest, and in bundles.
// A bundle in the ES module format has no `require` for the modules of Node.js.
const assert = process.getBuiltinModule("node:assert/strict");
const events = process.getBuiltinModule("node:events");
const { connect } = process.getBuiltinModule("node:net");
const library = require("phyxius-cache");
const { KeyvPhyxius } = require("phyxius-cache/keyv");
const { createNodeSockets, startServer } = require("phyxius-cache/server");

/** @param CacheError the class that the cache's errors must match, which may come from an import */
module.exports = async function useCache(CacheError = library.CacheError) {
  const cache = await library.joinCluster({ listen: "127.0.0.1:0", members: [], expect: 1, replication: 1 });
  const store = new KeyvPhyxius(cache);
  await store.set("a", "stored");
  assert.equal(await store.get("a"), "stored");
  const error = await cache.set("a", 1, -1).catch((thrown) => thrown);
  assert.ok(error instanceof CacheError);
  assert.equal(error.name, "InvalidArgumentError");
  for (const [name, value] of Object.entries(library))
    if (value.prototype instanceof CacheError) assert.equal(value.name, name);

  const server = await startServer({ cache, sockets: createNodeSockets(), host: "127.0.0.1", port: 0 });
  const socket = connect(server.endpoint.port, "127.0.0.1");
  socket.write('EVAL "return 6*7" 0\r\n');
  assert.equal(String(await events.once(socket, "data")), ":42\r\n");
  socket.destroy();
  await server.stop();
  await cache.stop();
};
