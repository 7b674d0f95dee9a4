import { fileURLToPath } from "node:url";
import { loadPackageDefinition } from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";

export const { Numbers } = loadPackageDefinition(
  loadSync(fileURLToPath(new URL("numbers.proto", import.meta.url))),
);
