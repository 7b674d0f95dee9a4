// Gives the bundle the thread pool of `pool.js`.
export function resolve(specifier, context, next) {
  const isReplaced = specifier === "tinypool" && context.parentURL.includes("/dist/bundle/");
  return next(isReplaced ? new URL("pool.js", import.meta.url).href : specifier, context);
}
