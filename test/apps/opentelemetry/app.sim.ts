import { type Application, PORT, systemOf } from "../application.ts";

export const application: Application = {
  program: "./server.mjs",
  env: {
    PORT,
    HOST: "0.0.0.0",
    NODE_OPTIONS:
      "--experimental-loader @opentelemetry/instrumentation/hook.mjs --require @opentelemetry/auto-instrumentations-node/register",
    OTEL_TRACES_EXPORTER: "console",
    OTEL_METRICS_EXPORTER: "none",
    OTEL_LOGS_EXPORTER: "none",
    OTEL_NODE_RESOURCE_DETECTORS: "env",
  },
  visit: (id) => [
    {
      path: `/spans/${id}`,
      headers: { traceparent: `00-${"a".repeat(32)}-${"b".repeat(16)}-01` },
      expected: `${"a".repeat(32)} request handler - /spans/:id`,
    },
  ],
};

export const system = systemOf(application);
