/**
 * Decides which commands a process that stays may run. What it has learnt of a project changes what later commands hide.
 * So it forgets all that when a command has another project or comes from another test file, and then cannot go back.
 */
export class Projects {
  /** Whether the last command has left secrets behind. The next must find its own by itself. */
  hasSecrets = false;
  private current = 0;
  private testFile: string | undefined;
  /** The number of the project to which each folder belongs. */
  private readonly numbers = new Map<string, number>();

  admits(folders: readonly string[], testFile: string | undefined): boolean {
    if (this.isAnother(folders, testFile)) return true;
    const isCurrent = folders.every((folder) =>
      this.numbersNear(folder).every((each) => each === this.current),
    );
    return isCurrent && testFile === this.testFile && !this.hasSecrets;
  }

  /** @returns the number of the command's project */
  enter(folders: readonly string[], testFile: string | undefined): number {
    if (this.isAnother(folders, testFile)) this.current++;
    this.testFile = testFile;
    for (const folder of folders) this.numbers.set(folder, this.current);
    return this.current;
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
