/**
 * Raises to an integer power by repeated multiplication, because the results of `Math.pow` differ between
 * Node versions.
 */
export function power(base: number, exponent: number): number {
  let product = 1;
  for (let count = 0; count < exponent; count++) product *= base;
  return product;
}
