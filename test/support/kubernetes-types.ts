import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const modules = fileURLToPath(new URL("../../node_modules/", import.meta.url));

/** Type-checks manifests against the Kubernetes type definitions, and returns the compiler's errors. */
export async function kubernetesProblems(manifests: readonly object[]): Promise<string[]> {
  const source = (manifests as { apiVersion: string; kind: string }[]).map((manifest, index) => {
    const { apiVersion, kind } = manifest;
    const module = `${modules}kubernetes-models/${apiVersion}/${kind}`;
    return `import type { I${kind} as Kind${index} } from ${JSON.stringify(module)};
      export const manifest${index}: Kind${index} = ${JSON.stringify(manifest)};`;
  });
  const folder = mkdtempSync(join(tmpdir(), "manifests-"));
  try {
    writeFileSync(join(folder, "manifests.ts"), source.join("\n"));
    const flags = "--noEmit --strict --skipLibCheck --module preserve --target es2022 --types".split(" ");
    const text = await new Promise<string>((resolve, reject) => {
      const args = [...flags, "", "manifests.ts"];
      execFile(join(modules, ".bin/tsc"), args, { cwd: folder }, (error, stdout) =>
        error === null || stdout !== "" ? resolve(stdout) : reject(error),
      );
    });
    return text.match(/^\S+: error .*/gm) ?? [];
  } finally {
    rmSync(folder, { recursive: true });
  }
}
