import { expect, test } from 'vitest';
import { forecastText } from './forecast-text.ts';

test('escape codes from the cluster do not reach the terminal', () => {
  const code = '\u001B]0;title\u0007';
  const fields = [{ field: `data.${code}`, from: code, to: 'new' }];
  const text = forecastText([{ object: 'ConfigMap/a', change: 'refused', fields, refusal: code }]);
  expect(text).not.toContain('\u001B');
  expect(text).toContain('\n  \\x1b]0;title\\x07\n');
});
