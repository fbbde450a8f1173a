// Arguments that normally name a file, but may be the content itself.

/**
 * True for the text of a YAML or JSON file. It may hold keys, so no error shows it: say "the given
 * text".
 */
export function isGivenText(argument: string): boolean {
  return /^\s*\{|\n/.test(argument);
}
