// Tables for the terminal: columns as wide as they need to be, three spaces apart.

/** `widths` is updated, so that a table that is printed in parts keeps its columns. */
export function textTable(rows: readonly (readonly string[])[], widths: number[] = []): string {
  for (const row of rows) {
    for (const [column, cell] of row.entries())
      widths[column] = Math.max(widths[column] ?? 0, cell.length);
  }
  const line = (row: readonly string[]) =>
    row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('   ');
  return rows.map((row) => `${line(row).trimEnd()}\n`).join('');
}
