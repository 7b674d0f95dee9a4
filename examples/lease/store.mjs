// A counter behind a lease. Remove the comparison of tokens, and a paused worker overwrites a later
// increment.
import { createServer } from "node:http";

const LEASE_MS = 3000;
const state = { total: 0, token: 0, leaseEndMs: 0 };

const routes = {
  total: () => state.total,
  lease() {
    if (Date.now() < state.leaseEndMs) return null;
    state.leaseEndMs = Date.now() + LEASE_MS;
    return { token: ++state.token, total: state.total };
  },
  write(token, total) {
    if (token !== state.token) return false;
    state.total = total;
    return true;
  },
};

createServer((request, response) => {
  const [, route, ...numbers] = request.url.split("/");
  response.writeHead(200, { "content-type": "application/json", connection: "close" });
  response.end(JSON.stringify(routes[route]?.(...numbers.map(Number))));
}).listen(3000);
