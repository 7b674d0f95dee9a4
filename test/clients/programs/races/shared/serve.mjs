import { createServer } from "node:http";
import { describe } from "./errors.mjs";
import { HOST, PORT } from "./settings.mjs";

export function serve(listener) {
  const server = createServer(listener).listen(PORT, HOST);
  process.on("SIGTERM", () => server.close(() => process.exit(0)));
}

export function serveExpress(app) {
  app.use((error, _request, response, _next) => {
    const [status, body] = describe(error);
    response.status(status).json(body);
  });
  serve(app);
}

export function answerHonoError(error, context) {
  const [status, body] = error instanceof SyntaxError ? [400, { error: "invalid JSON" }] : describe(error);
  return context.json(body, status);
}

export async function serveFastify(app) {
  await app.listen({ port: PORT, host: HOST });
  process.on("SIGTERM", () => void app.close().then(() => process.exit(0)));
}
