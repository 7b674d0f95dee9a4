import { fuzz } from "./runner/fuzz.ts";
import { REPLICATION_FUZZERS } from "../../sim/cache/fuzzers/replication/index.ts";
import { amount } from "../support/depth.ts";

fuzz(REPLICATION_FUZZERS, amount(1, 2));
// Few draws have a write that the node's own copy completes.
fuzz(
  {
    "quorum-parts with every quorum size": REPLICATION_FUZZERS["quorum-parts"],
    "quorum-writes with every quorum size": REPLICATION_FUZZERS["quorum-writes"],
  },
  20,
);
