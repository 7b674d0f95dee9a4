/** The formats in which a campaign's report can be written. */
export const outputFormats = ["json", "junit", "markdown", "github", "sarif", "tap", "html", "lcov"] as const;

export type OutputFormat = (typeof outputFormats)[number];
