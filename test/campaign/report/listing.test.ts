import { describe, expect, test } from "vitest";
import { firstSentence, renderListing } from "../../../sim/campaign/report/listing.ts";
import { plainPage } from "../../../sim/campaign/report/text/page.ts";
import { faultKinds } from "../../../sim/engine/world/faults/index.ts";
import { toySystem } from "../../support/toy-system.ts";

describe("firstSentence", () => {
  test("ends at the first sentence terminator, not at a decimal point", () => {
    expect(firstSentence("It takes 1.5 s.\nThen more.")).toBe("It takes 1.5 s.");
    expect(firstSentence("  no end\n here ")).toBe("no end here");
    expect(firstSentence("Why? Because.")).toBe("Why?");
  });
});

describe("renderListing", () => {
  const invariant = { name: "linearizable", summary: "As one register.", check: () => [] };
  const listing = {
    scenarios: [
      { name: "calm", summary: "Nothing happens." },
      { name: "a-scenario-with-quite-a-long-name-indeed", summary: "Something happens." },
    ],
    policies: [
      ...toySystem.policies,
      { name: "sound", summary: "Keeps its word.", promises: ["linearizable"] },
    ],
    faults: faultKinds,
    invariants: [invariant],
    messages: ["ask", "answer"],
    states: ["leadership leads"],
    hooks: [{ detours: { "skip-it": "it is left out" }, probes: { seen: "it happened" }, crashpoints: {} }],
  };

  test.each([60, 80, 200])(
    "describes every scenario, policy, fault, invariant and hook within %i columns",
    (width) => {
      const lines = renderListing(listing, { ...plainPage, width });
      for (const line of lines) expect(line.length).toBeLessThanOrEqual(width);
      const text = lines.join(" ").replaceAll(/\s+/g, " ");
      for (const { kind, summary } of faultKinds) expect(text).toContain(`${kind} ${summary}`);
      expect(text).toContain("calm Nothing happens.");
      expect(text).toContain("(promises nothing)");
      expect(text).toContain("Keeps its word. (promises every invariant)");
      expect(text).toContain("linearizable As one register.");
      expect(text).toContain("skip-it it is left out");
      expect(text).toContain("seen it happened");
      expect(text).toContain("ask, answer");
      expect(text).toContain("leadership leads");
    },
  );

  test("prints none for an empty section", () => {
    const lines = renderListing(
      { scenarios: [], policies: [], faults: [], invariants: [], hooks: [] },
      plainPage,
    );
    expect(lines.filter((line) => line === "  none")).toHaveLength(4);
  });
});
