import type { Workload } from "../../engine/contract/workload.ts";
import { createClientSide } from "./client-side.ts";
import { drawOperation } from "./draw.ts";
import { problemsOf } from "./problems.ts";

/** What the clients of the cache do. */
export const cacheWorkload: Workload = {
  isKeyed: true,
  audit: "get",
  standalone: ["edge"],
  draw: drawOperation,
  problems: problemsOf,
  clients: createClientSide,
};
