// Mirrors the servers' clock, which can be slowed, paused or stepped.

/** Protocol time in milliseconds, from an arbitrary origin. */
export class ClusterTime {
  #speed = 1;
  #since = performance.now();
  #elapsed = 0;
  #until = Infinity;

  get isReal() {
    return this.#speed === 1;
  }

  get now() {
    return Math.min(this.#until, this.#elapsed + (performance.now() - this.#since) * this.#speed);
  }

  /** Sets the speed, and pauses after `lasting` milliseconds of protocol time. */
  run(speed, lasting = Infinity) {
    this.#elapsed = this.now;
    this.#since = performance.now();
    this.#speed = speed;
    this.#until = this.#elapsed + lasting;
  }
}
