import { fuzz } from "./runner/fuzz.ts";
import { WAL_FUZZERS } from "../../sim/cache/fuzzers/wal/index.ts";
import { amount } from "../support/depth.ts";

fuzz(WAL_FUZZERS, amount(1, 2));
