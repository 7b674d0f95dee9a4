/** A power with a whole exponent. It only multiplies, because the bits of `Math.pow` differ between Node versions. */
export function power(base: number, exponent: number): number {
  let product = 1;
  for (let count = 0; count < exponent; count++) product *= base;
  return product;
}
