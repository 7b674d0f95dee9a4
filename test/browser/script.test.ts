import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { simulate } from "../../sim/cli/library/simulate.ts";
import { emptyFolder } from "../support/cli.ts";
import { defined } from "../support/defined.ts";
import { barriers, describeInBrowser, hiddenSideways, useBrowser } from "./chromium.ts";

const LAPTOP = { width: 1366, height: 768 };

async function failingPage(): Promise<string> {
  const failure = await simulate(
    { nodes: 2, seed: 1, report: emptyFolder(), onUnchecked() {} },
    async (sim) => {
      await sim.node("n1").set("k", "c1:1");
      await sim.node("n1").set("k", "<new>");
      assert.equal(await sim.node("n2").get("k"), "c1:1");
    },
  ).then(
    () => undefined,
    (error: unknown) => error as { report: string },
  );
  return readFileSync(defined(failure).report, "utf8");
}

describeInBrowser("the page of a failed script", () => {
  const browser = useBrowser();

  test("opens on the failed assertion, with the calls and the source on the first screen", async () => {
    const { page, complaints } = await browser.open(await failingPage(), LAPTOP);
    expect(await page.locator("#verdict").textContent()).toBe("The script failed");
    expect(await page.locator("body").innerText()).not.toContain("guarantee");
    expect(await page.locator("#script-failure").textContent()).toContain("<new>");
    expect(await page.locator("#test-source .failed.here").textContent()).toContain("assert.equal(");
    for (const selector of ["#script-steps .failed[aria-current]", "#test-source .failed", "#states"]) {
      const { y, height } = defined(await page.locator(selector).boundingBox());
      expect(y + height, selector).toBeLessThan(LAPTOP.height);
    }
    expect(await barriers(page)).toEqual([]);
    expect(complaints).toEqual([]);
  });

  test("links each call to its line and to the nodes' states, which have the script's own values", async () => {
    const { page } = await browser.open(await failingPage(), { ...LAPTOP, isDark: true });
    await page.locator("#script-steps button").first().click();
    expect(await page.locator("#test-source .here").textContent()).toContain('set("k", "c1:1")');
    expect(await page.locator("#detail-what").textContent()).toBe('acknowledges the write of "c1:1" to k');
    expect(await page.locator("#states").textContent()).not.toContain("<new>");
    await page.keyboard.press("ArrowDown");
    expect(await page.locator("#states").textContent()).toContain("<new>");
    await page.locator("#test-source [data-place]").first().click();
    expect(await page.locator("#script-steps [aria-current]").textContent()).toContain('set("k", "c1:1")');
    expect(await barriers(page)).toEqual([]);
    await page.setViewportSize({ width: 380, height: 700 });
    expect((await hiddenSideways(page)).filter((name) => /script|source/.test(name))).toEqual([]);
  });
});
