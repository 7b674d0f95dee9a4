export default {
  output: "standalone",
  outputFileTracingRoot: `${import.meta.dirname}/..`,
  experimental: { cpus: 1 },
};
