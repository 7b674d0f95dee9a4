/**
 * The random number generator of scripts, which is the same as in Redis 7. Every server starts with the same
 * state, and each script continues the sequence where the previous one stopped.
 */

const MULTIPLIER = 0x5_deec_e66dn;
const INCREMENT = 0xbn;
const STATE_BITS = 48;
const FIRST_STATE = 0x1234_abcd_330en;
/** The fixed low 16 bits of the state after seeding, as in `srand48`. */
const TAIL = 0x330en;
const TAIL_BITS = 16n;
const HIGHEST = 0x7fff_ffff;

export class ScriptRandom {
  private state = FIRST_STATE;

  /** Returns a number in [0, 1). */
  next(): number {
    this.state = BigInt.asUintN(STATE_BITS, this.state * MULTIPLIER + INCREMENT);
    return (Number(this.state >> BigInt(STATE_BITS - 31)) % HIGHEST) / HIGHEST;
  }

  seed(value: number): void {
    const whole = Number.isFinite(value) ? BigInt(Math.trunc(value)) : 0n;
    this.state = (BigInt.asUintN(32, whole) << TAIL_BITS) | TAIL;
  }
}
