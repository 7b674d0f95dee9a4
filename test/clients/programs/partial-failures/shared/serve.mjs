import { createServer } from "node:http";
import { json } from "node:stream/consumers";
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

export function serveKoa(app, router) {
  app.use(async (context, next) => {
    try {
      if (context.is("json")) context.request.body = await json(context.req).catch(() => context.throw(400));
      await next();
    } catch (error) {
      [context.status, context.body] = describe(error);
    }
  });
  serve(app.use(router.routes()).callback());
}
