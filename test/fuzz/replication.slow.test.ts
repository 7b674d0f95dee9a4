import { fuzz } from "./runner/fuzz.ts";
import { REPLICATION_FUZZERS } from "../../sim/cache/fuzzers/replication/index.ts";
import { amount } from "../support/depth.ts";

fuzz(REPLICATION_FUZZERS, amount(1, 2));
