/**
 * The HTTP side of each service here. An answer also tells for how long the oldest request has waited for its
 * own.
 */
import { createServer } from "node:http";

export function answerWith(work) {
  const waiting = new Set();
  createServer(async (request, response) => {
    const own = { sinceMs: Date.now() };
    waiting.add(own);
    try {
      const answer = await work(request);
      const [oldest] = waiting;
      response
        .writeHead(200, { "content-type": "application/json" })
        .end(JSON.stringify({ answer, oldestWaitsMs: Date.now() - oldest.sinceMs }));
    } catch (error) {
      response.writeHead(503).end(String(error));
    }
    waiting.delete(own);
  }).listen(80);
}
