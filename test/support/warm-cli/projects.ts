/**
 * What a process has learnt about a user's project after a command: nothing, the names of its services, or
 * its secrets too.
 */
export type Knowledge = "nothing" | "services" | "secrets";

/**
 * Decides which commands the long-lived process may run. What it has learnt about a project changes which
 * text later commands redact. So it forgets a project when a command uses another one or comes from another
 * test file, and cannot return to that project afterwards.
 */
export class Projects {
  private knowledge: Knowledge = "nothing";
  private current = 0;
  private testFile: string | undefined;
  /** The project number of each folder that contains services. */
  private readonly numbers = new Map<string, number>();

  admits(folders: readonly string[], testFile: string | undefined): boolean {
    if (this.isAnother(folders, testFile)) return true;
    const isCurrent = folders
      .flatMap((folder) => this.numbersNear(folder))
      .every((each) => each === this.current);
    // A process that already knows secrets is not reused, because each command must prove that it finds them
    // itself.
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

  /**
   * Whether the command starts a new project. A command without a folder does not, because it may replay a
   * plan of the previous command.
   */
  private isAnother(folders: readonly string[], testFile: string | undefined): boolean {
    const areNew = folders.every((folder) => this.numbersNear(folder).length === 0);
    return areNew && (folders.length > 0 || testFile !== this.testFile);
  }

  /** Returns the project numbers of the folder, its ancestors and its descendants. */
  private numbersNear(folder: string): number[] {
    const isIn = (inner: string, outer: string): boolean => `${inner}/`.startsWith(`${outer}/`);
    return [...this.numbers].flatMap(([known, number]) =>
      isIn(known, folder) || isIn(folder, known) ? [number] : [],
    );
  }
}
