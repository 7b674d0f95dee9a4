import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkRequestForwarding } from "./forwarding.ts";
import { checkEvictedLeadership } from "./dropped-leadership.ts";
import { checkDeposedPrimaries } from "./deposed-primaries.ts";
import { checkFailingPrimaries } from "./failing-primaries.ts";
import { checkOrderedWrites } from "./ordered-writes.ts";
import { checkRepeatedRequests } from "./repeated-requests.ts";
import { checkRightsToLead } from "./leadership.ts";
import { checkStreamedWrites } from "./streamed-writes.ts";
import { checkTakeovers } from "./takeovers.ts";

export const PRIMARY_FUZZERS = {
  "asked-primaries": checkRequestForwarding,
  "cleared-leads": checkEvictedLeadership,
  "deposed-primaries": checkDeposedPrimaries,
  "failing-primaries": checkFailingPrimaries,
  "ordered-writes": checkOrderedWrites,
  "repeated-requests": checkRepeatedRequests,
  "rights-to-lead": checkRightsToLead,
  "streamed-writes": checkStreamedWrites,
  takeovers: checkTakeovers,
} as const satisfies Record<string, Fuzzer>;
