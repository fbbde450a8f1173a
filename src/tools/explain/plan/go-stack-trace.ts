// A Go program that panics prints the cause first, and then a stack trace that would hide it.

const HEADER = /^goroutine \d+ .*\]:$/;
/** The second line of a frame. The first names the function. */
const POSITION = /^\t.*\.(go|s):\d+( .*)?$/;

export function withoutGoStackTraces(lines: readonly string[]): string[] {
  const isPosition = (index: number) => POSITION.test(lines[index] ?? '');
  return lines.filter(
    (line, index) => !HEADER.test(line) && !isPosition(index) && !isPosition(index + 1),
  );
}
