/** Describes a call with the attributes of OpenTelemetry's semantic conventions. */
import type { Call, CallProtocol } from "../../../engine/contract/call.ts";

export type Attributes = Readonly<Record<string, string | number | null | undefined>>;

const DATABASES: Partial<Record<CallProtocol, string>> = {
  postgres: "postgresql",
  mysql: "mysql",
  mongodb: "mongodb",
  redis: "redis",
};

/** Those that both sides have. */
export function callAttributes(call: Call): Attributes {
  return {
    ...protocolAttributes(call),
    "server.address": call.to,
    "cache_sim.call": call.id,
    "cache_sim.fate": call.fate,
    "cache_sim.request": call.request.summary,
    "cache_sim.answer": call.answer?.summary,
  };
}

export function sourceAttributes({ source, stack }: Call): Attributes {
  if (source === null) return {};
  return {
    "code.file.path": source.file,
    "code.line.number": source.line,
    "code.function.name": source.function,
    "code.stacktrace": stack.map(({ file, line, column }) => `at ${file}:${line}:${column}`).join("\n"),
  };
}

function protocolAttributes({ protocol, kind, request, answer, isEncrypted }: Call): Attributes {
  if (protocol === "grpc")
    return { "rpc.system.name": "grpc", "rpc.method": kind, "rpc.response.status_code": answer?.status };
  if (protocol === "http" || protocol === "http2") {
    const [method, target = ""] = request.summary.split(" ");
    return {
      "http.request.method": method,
      "http.response.status_code": Number(answer?.status) || null,
      "url.full": /^https?:\/\//.test(target) ? target : `${isEncrypted ? "https" : "http"}://${target}`,
    };
  }
  const system = DATABASES[protocol];
  return system === undefined
    ? { "network.protocol.name": protocol }
    : { "db.system.name": system, "db.query.text": request.body };
}
