import type { EdgeChecks } from "../edge-check.ts";
import { checkAskedPrimaries } from "./asked-primaries.ts";
import { checkClearedLeads } from "./cleared-leads.ts";
import { checkDeposedPrimaries } from "./deposed-primaries.ts";
import { checkFailingPrimaries } from "./failing-primaries.ts";
import { checkOrderedWrites } from "./ordered-writes.ts";
import { checkRepeatedRequests } from "./repeated-requests.ts";
import { checkRightsToLead } from "./rights-to-lead.ts";
import { checkStreamedWrites } from "./streamed-writes.ts";
import { checkTakeovers } from "./takeovers.ts";

/** The checks of the policy `async-primary`. */
export const PRIMARY_CHECKS = {
  "asked-primaries": checkAskedPrimaries,
  "cleared-leads": checkClearedLeads,
  "deposed-primaries": checkDeposedPrimaries,
  "failing-primaries": checkFailingPrimaries,
  "ordered-writes": checkOrderedWrites,
  "repeated-requests": checkRepeatedRequests,
  "rights-to-lead": checkRightsToLead,
  "streamed-writes": checkStreamedWrites,
  takeovers: checkTakeovers,
} as const satisfies Partial<EdgeChecks>;
