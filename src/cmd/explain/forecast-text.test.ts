import { expect, test } from 'vitest';
import { forecastText } from './forecast-text.ts';

test('escape codes from the cluster do not reach the terminal', () => {
  const code = '\u001B]0;title\u0007';
  const fields = [{ field: `data.${code}`, from: code, to: 'new' }];
  const text = forecastText([{ object: 'ConfigMap/a', change: 'refused', fields, refusal: code }]);
  expect(text).not.toContain('\u001B');
  expect(text).toContain('\n  \\x1b]0;title\\x07\n');
});

const of = (name: string, fields: object[] = []) =>
  ({ object: `Service/${name}`, change: fields.length > 0 ? 'update' : 'none', fields }) as never;

test('several unchanged objects are counted', () => {
  expect(forecastText([of('a')])).toBe('service/a is unchanged\n');
  expect(forecastText([of('a'), of('b')])).toBe('2 objects are unchanged\n');
});

test('a difference late in a long value is shown', () => {
  const [from, to] = ['born', 'Born'].map((word) => `${'x'.repeat(200)} ${word}`);
  expect(forecastText([of('a', [{ field: 'f', from, to }])])).toMatch(/…x+ born\s+→\s+…x+ Born/);
});
