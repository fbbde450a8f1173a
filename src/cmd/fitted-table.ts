// Fits a table to a terminal. A pipe gets the columns, because scripts cut them.
import { textTable } from '../core/base/pure/text-table.ts';
import { glued, hangingLines } from '../core/base/wrap-text.ts';

/**
 * A table whose first row is its header. If it is too wide, each row becomes a paragraph: its
 * cell in the column `title` or else its first, and below it the others with their headings.
 */
export function fittedTable(
  table: readonly (readonly string[])[],
  columns: number | undefined,
  title = 'NAME',
) {
  const text = textTable(table);
  if (!columns || text.split('\n').every((line) => line.length <= columns)) return text;
  const [header = [], ...rows] = table;
  const first = Math.max(header.indexOf(title), 0);
  const lines = rows.flatMap((row) => {
    const others = row.map((cell, at) => {
      const field = at === first ? '' : cell && `${header[at]}: ${cell}`;
      return field.length + 2 <= columns ? glued(field) : field;
    });
    const rest = others.filter(Boolean).join('   ');
    return [
      ...hangingLines(row[first] ?? '', columns, { indent: 2 }),
      ...hangingLines(rest, columns, { lead: '  ' }),
    ];
  });
  return lines.map((line) => `${line}\n`).join('');
}
