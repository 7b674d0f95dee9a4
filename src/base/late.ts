/** Breaks a dependency cycle: a reference to a part that is created after the parts that call it. */
export class Late<Part> {
  private readonly name: string;
  private part: Part | undefined;

  /** @param fallback the result of `get` until `bind` is called. Without one, an early `get` throws. */
  constructor(name: string, fallback?: Part) {
    this.name = name;
    this.part = fallback;
  }

  bind(part: Part): void {
    this.part = part;
  }

  get(): Part {
    if (this.part !== undefined) return this.part;
    throw new Error(`the node's ${this.name} does not exist yet: use it only after the node has started`);
  }
}
