/** `Function` of one instance: a function that a program makes from a text finds the globals of the program, as all of its code does. */

type Work = (...args: readonly unknown[]) => unknown;

/**
 * @param names of the globals that are the program's own
 * @param evaluate gives the value of an expression among them
 */
export function createFunction(
  global: object,
  names: readonly string[],
  evaluate: (code: string) => unknown,
): FunctionConstructor {
  function make(parts: readonly unknown[]): Work {
    // This one says what is wrong with the text.
    const real = Reflect.construct(Function, parts) as Work;
    const text = String(real);
    const usesGlobals = text.includes("import") || names.some((name) => text.includes(name));
    const usesThis = /\bthis\b/.test(text) && !/\{\s*["']use strict["']/.test(text);
    const made = usesGlobals ? (evaluate(text) as Work) : real;
    if (!usesThis) return made;
    return new Proxy(made, {
      apply: (_, self: unknown, args) => Reflect.apply(made, self ?? global, args as unknown[]),
    });
  }

  return new Proxy(Function, {
    apply: (_, _self, parts: readonly unknown[]) => make(parts),
    construct: (_, parts: readonly unknown[]) => make(parts),
  });
}
