import type { EdgeCheck } from "../edge-check.ts";
import { checkAskedPrimaries } from "./asked-primaries.ts";
import { checkClearedLeads } from "./cleared-leads.ts";
import { checkDeposedPrimaries } from "./deposed-primaries.ts";
import { checkOrderedWrites } from "./ordered-writes.ts";
import { checkRightsToLead } from "./rights-to-lead.ts";
import { checkStreamedWrites } from "./streamed-writes.ts";
import { checkTakeovers } from "./takeovers.ts";

export const PRIMARY_CHECKS: readonly EdgeCheck[] = [
  checkAskedPrimaries,
  checkClearedLeads,
  checkDeposedPrimaries,
  checkOrderedWrites,
  checkRightsToLead,
  checkStreamedWrites,
  checkTakeovers,
];
