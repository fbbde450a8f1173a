// A Go program that panics prints the cause first, and then a stack trace that would hide it.

const HEADER = /^goroutine \d+ .*\]:$/;
/**
 * Matches the second line of a stack frame, which has the file and line. The first line names the
 * function.
 */
const POSITION = /^\t.*\.(go|s):\d+( .*)?$/;

export function withoutGoStackTraces(lines: readonly string[]): string[] {
  const isPosition = (index: number) => POSITION.test(lines[index] ?? '');
  return lines.filter(
    (line, index) => !HEADER.test(line) && !isPosition(index) && !isPosition(index + 1),
  );
}
