import { fuzz } from "./runner/fuzz.ts";
import { LOADING_FUZZERS } from "../../sim/cache/fuzzers/loading/index.ts";
import { amount } from "../support/depth.ts";

fuzz(LOADING_FUZZERS, amount(1, 2));
