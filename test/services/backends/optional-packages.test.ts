import { join } from "node:path";
import { expect, test } from "vitest";
import { findPackage, findPackages } from "../../../sim/services/backends/optional-packages.ts";
import { writeProject } from "../../support/project.ts";

/** Returns the machine file of a project that has this version of s3rver, which this checkout lacks. */
function projectWith(version: string): string {
  const folder = writeProject({
    "node_modules/@20minutes/s3rver/package.json": JSON.stringify({ version }),
    "node_modules/@20minutes/s3rver/index.js": "",
  });
  return join(folder, "shop.sim.ts");
}

test.each(["4.0.4", "4.0.10", "10.0.0"])("accepts s3rver %s, which is not older than 4.0.4", (version) => {
  expect(findPackage("@20minutes/s3rver@4", projectWith(version))).toMatch(/s3rver\/index\.js$/);
});

test.each(["4.0.3", "3.10.0"])("rejects s3rver %s, and says which version is needed", (version) => {
  expect(() => findPackages("s3()", projectWith(version), ["@20minutes/s3rver@4"])).toThrow(
    "s3() needs @20minutes/s3rver 4.0.4 or later: npm install --save-dev @20minutes/s3rver@latest",
  );
});
