import { OPERATIONS_MAX } from "../../experiments/orders/scope.ts";

export function parseOperationCount(input: string): number {
  const count = /^\d$/.test(input.trim()) ? Number(input) : 0;
  if (count < 1 || count > OPERATIONS_MAX) {
    const reason =
      Number(input) > OPERATIONS_MAX
        ? `: a row has ${OPERATIONS_MAX} at most, because more have too many orders`
        : "";
    throw new Error(`expected 1 to ${OPERATIONS_MAX} operations${reason}`);
  }
  return count;
}
