import { fuzz } from "./runner/fuzz.ts";
import * as MEMBERSHIP_FUZZERS from "../../sim/cache/fuzzers/membership/index.ts";
import { amount } from "../support/depth.ts";

fuzz(MEMBERSHIP_FUZZERS, amount(1, 2));
fuzz({ "conducted-changes with every kind of rival": MEMBERSHIP_FUZZERS["conducted-changes"] }, 20);
