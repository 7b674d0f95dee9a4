/**
 * The effect of a fault on connections between the machines that it matches, from `impose` until `lift`. With
 * several, the worst applies.
 */
export interface SocketImpairment {
  /** @param from the machine that sends or connects */
  matches(from: string, to: string): boolean;
  /** If true, the operating system of `to` accepts connections, but never hands them to a program. */
  readonly isUnanswered?: boolean;
  /** Probability that a piece of sent data breaks its connection, after any of its bytes. */
  readonly breaks?: number;
  /** How fast the program at `to` reads data from `from`. */
  readonly readBytesPerSecond?: number;
  /** A middlebox between the machines silently drops a connection that is idle for longer than this. */
  readonly idleUsMax?: number;
}

export class SocketImpairments {
  private readonly inForce = new Map<object, SocketImpairment>();
  /** The owners of the impairments that were in force when a connection broke. */
  readonly breakers = new Set<object>();

  impose(owner: object, impairment: SocketImpairment): void {
    this.inForce.set(owner, impairment);
  }

  lift(owner: object): void {
    this.inForce.delete(owner);
  }

  isUnanswered(from: string, to: string): boolean {
    return this.matching(from, to).some((each) => each.isUnanswered === true);
  }

  breaks(from: string, to: string): number {
    return Math.max(0, ...this.matching(from, to).map((each) => each.breaks ?? 0));
  }

  noteBreak(from: string, to: string): void {
    for (const [owner, each] of this.inForce) if (each.matches(from, to)) this.breakers.add(owner);
  }

  readBytesPerSecond(from: string, to: string): number {
    return Math.min(...this.matching(from, to).map((each) => each.readBytesPerSecond ?? Infinity), Infinity);
  }

  idleUsMax(from: string, to: string): number {
    return Math.min(...this.matching(from, to).map((each) => each.idleUsMax ?? Infinity), Infinity);
  }

  private matching(from: string, to: string): readonly SocketImpairment[] {
    // Nothing impairs the connections of a machine to itself.
    if (this.inForce.size === 0 || from === to) return NO_IMPAIRMENTS;
    return [...this.inForce.values()].filter((each) => each.matches(from, to));
  }
}

const NO_IMPAIRMENTS: readonly SocketImpairment[] = [];
