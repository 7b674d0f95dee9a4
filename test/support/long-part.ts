const [part = 1, parts = 1] = (process.env["LONG_PART"] ?? "1/1").split("/").map(Number);

/** For a file whose cases take too long for one run of CI: `LONG_PART=3/8` keeps the third of each eight. */
export function partOf<Case>(cases: readonly Case[]): Case[] {
  return cases.filter((_, index) => index % parts === part - 1);
}
