import { readFileSync } from "node:fs";
import { join } from "node:path";
import { format } from "prettier";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { z } from "zod";
import { storySchema } from "../../sim/campaign/report/calls/story-json.ts";
import { runResultSchema } from "../../sim/campaign/report/campaign/run-result.ts";
import { verifyResultSchema } from "../../sim/campaign/report/run/verify-report.ts";

const root = join(import.meta.dirname, "../..");
const skill = readFileSync(join(root, "skills/cache-sim/SKILL.md"), "utf8");

test.each([
  ["run", runResultSchema],
  ["replay", storySchema],
  ["verify", verifyResultSchema],
])("the published schema of %s --json matches the source", async (command, source) => {
  const { $schema, ...schema } = z.toJSONSchema(source, { target: "draft-7" });
  const text = JSON.stringify({ $schema, title: `A result of cache-sim ${command}`, ...schema });
  await expect(await format(text, { parser: "json", printWidth: 110 })).toMatchFileSnapshot(
    join(root, `docs/schemas/${command}.schema.json`),
  );
});

test("the agent skill's front matter and length follow https://agentskills.io/specification", () => {
  const frontMatter = z.strictObject({
    // As its folder is called.
    name: z.literal("cache-sim"),
    description: z.string().min(1).max(1024),
    license: z.string(),
    compatibility: z.string().min(1).max(500),
  });
  expect(frontMatter.safeParse(parse(/^---\n(.*?)\n---\n/s.exec(skill)?.[1] ?? "")).error).toBeUndefined();
  expect(skill.split("\n").length).toBeLessThan(500);
});
