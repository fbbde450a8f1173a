// Arguments that normally name a file, but may be the content itself.

/**
 * True if the argument is YAML or JSON content instead of a file name. The content may include
 * private keys, so errors must call it "the given text" and never print it.
 */
export function isInlineContent(argument: string): boolean {
  return /^\s*\{|\n/.test(argument);
}
