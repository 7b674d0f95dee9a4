/**
 * What stands between both sides of a connection and has to know it to let anything through, such as a load balancer. Neither side is told
 * that it is forgotten.
 */
export class Passage {
  isForgotten = false;
  private usedUs: number;

  constructor(nowUs: number) {
    this.usedUs = nowUs;
  }

  /** Something is sent. */
  use(nowUs: number, idleUsMax: number): void {
    if (nowUs - this.usedUs > idleUsMax) this.isForgotten = true;
    this.usedUs = nowUs;
  }
}
