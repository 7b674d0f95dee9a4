/**
 * A stateful middlebox on a connection, such as a load balancer. When it forgets the connection, it drops all
 * packets and notifies neither side.
 */
export class Passage {
  isForgotten = false;
  private usedUs: number;

  constructor(nowUs: number) {
    this.usedUs = nowUs;
  }

  /** Records a packet, and forgets the connection if it had been idle for too long. */
  use(nowUs: number, idleUsMax: number): void {
    if (nowUs - this.usedUs > idleUsMax) this.isForgotten = true;
    this.usedUs = nowUs;
  }
}
