/** What a process knows after a command: nothing of any project, the names of services, or their secrets too. */
export type Knowledge = "nothing" | "services" | "secrets";

/**
 * Decides which commands a process that stays may run. What it has learnt of services changes what later commands hide.
 * So it forgets all that when a command has another project or comes from another test file, and then cannot go back.
 */
export class Projects {
  private knowledge: Knowledge = "nothing";
  private current = 0;
  private testFile: string | undefined;
  /** The number of the project to which each folder with services belongs. */
  private readonly numbers = new Map<string, number>();

  admits(folders: readonly string[], testFile: string | undefined): boolean {
    if (this.isAnother(folders, testFile)) return true;
    const isCurrent = folders
      .flatMap((folder) => this.numbersNear(folder))
      .every((each) => each === this.current);
    // Each command must find its secrets by itself.
    return isCurrent && testFile === this.testFile && this.knowledge !== "secrets";
  }

  /** @returns the number of the command's project */
  enter(folders: readonly string[], testFile: string | undefined): number {
    if (this.isAnother(folders, testFile)) this.current++;
    this.testFile = testFile;
    return this.current;
  }

  leave(folders: readonly string[], knowledge: Knowledge): void {
    this.knowledge = knowledge;
    if (knowledge !== "nothing") for (const folder of folders) this.numbers.set(folder, this.current);
  }

  /** A command without a folder may replay a plan of the command before it. */
  private isAnother(folders: readonly string[], testFile: string | undefined): boolean {
    const areNew = folders.every((folder) => this.numbersNear(folder).length === 0);
    return areNew && (folders.length > 0 || testFile !== this.testFile);
  }

  /** Of the folder itself, and of those above and below it. */
  private numbersNear(folder: string): number[] {
    const isIn = (inner: string, outer: string): boolean => `${inner}/`.startsWith(`${outer}/`);
    return [...this.numbers].flatMap(([known, number]) =>
      isIn(known, folder) || isIn(folder, known) ? [number] : [],
    );
  }
}
