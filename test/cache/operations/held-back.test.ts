import { createControlledClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import type { OperationHost } from "../../../src/operations/host.ts";
import { UPDATE } from "../../../src/operations/order/call-kinds.ts";
import { CallOrder, Ticket } from "../../../src/operations/order/call-order.ts";

test("a held-back update stays held back if the policy evaluates it again after the earlier call's retry", () => {
  const host = { clock: createControlledClock(), hooks: {}, policy: { keepsOrder: true } };
  const order = new CallOrder(host as unknown as OperationHost);
  const earlier = new Ticket(order, "k", UPDATE).join();
  const later = new Ticket(order, "k", UPDATE).join();
  expect(earlier.mustRepeat(true)).toBe(true);
  // The later call is now ahead of the earlier one's second attempt in the policy's queue.
  expect(later.mustRepeat(false)).toBe(true);
  expect(earlier.mustRepeat(false)).toBe(false);
  expect(later.mustRepeat(false)).toBe(true);
});
