export const outputFormats = ["json", "junit", "markdown", "github", "sarif", "tap", "html", "lcov"] as const;

export type OutputFormat = (typeof outputFormats)[number];
