import { fuzz } from "./runner/fuzz.ts";
import * as PAXOS_FUZZERS from "../../sim/cache/fuzzers/paxos/index.ts";
import { amount } from "../support/depth.ts";

fuzz(PAXOS_FUZZERS, amount(1, 2));
