// Error reports stay bounded, however many errors a 3 MiB body has.
import { describe, expect, it } from 'vitest';
import { decodeObject } from './decode.ts';
import { fieldPath, firstCauses, invalidValue } from './field-errors.ts';
import { runTimeGrowthFactor, GROWTH_MAX } from './growth.fixture.ts';
import { parseRequirements } from './label-selector-parser.ts';
import { patternSize } from './pattern.ts';
import { canonicalQuantity, parseQuantity } from './quantity.ts';

describe('API-314: causes', () => {
  it('collecting causes stops as soon as the reporting limit is reached', () => {
    const list = 'x'.repeat(300_000);
    let made = 0;
    function* causes() {
      for (; made < 1_000_000; made += 1) yield invalidValue(fieldPath('a'), list, 'is long');
    }
    expect(firstCauses(causes())).toHaveLength(4);
    expect(made).toBe(3);
  });
});

describe('API-314: causes of a list', () => {
  it('are limited to a few if each of them prints the whole list', () => {
    const references = Array.from({ length: 20_000 }, (_, index) => ({
      apiVersion: 'v1', kind: 'Pod', name: 'a', uid: `${index}`, controller: true,
    })); // prettier-ignore
    const causes = references.map(() => invalidValue(fieldPath('a'), references, 'is wrong'));
    expect(firstCauses(causes).length).toBeLessThan(5);
  });
});

describe('API-921: warnings about unknown and duplicate fields', () => {
  const members = (count: number) =>
    Array.from({ length: count }, (_, index) => `{"a":${index}}`).join(',');
  const deep = (count: number) =>
    `{"x":${'{"a":'.repeat(900)}[${members(count)}]${'}'.repeat(900)},"kind":"a","kind":"a"}`;

  it('skip everything below an unknown field, in linear time', () => {
    const run = (text: string) => decodeObject(JSON.parse(text), { type: 'Pod', text });
    expect(run(deep(3)).problems).toEqual(['unknown field "x"', 'duplicate field "kind"']);
    expect(runTimeGrowthFactor(10_000, { make: deep, run })).toBeLessThan(GROWTH_MAX);
  });

  it('are limited to 100', () => {
    const twice = Array.from({ length: 500 }, (_, index) => `"k${index}":"","k${index}":""`);
    const text = `{"data":{${twice.join(',')}}}`;
    const { problems } = decodeObject(JSON.parse(text), { type: 'ConfigMap', text });
    expect(problems).toHaveLength(100);
  });
});

describe('input that could cause catastrophic backtracking', () => {
  it('API-319: a very long quantity is refused quickly', () => {
    expect(() => parseQuantity(`${'0'.repeat(900)}!`)).toThrow('quantities must match');
    expect(() => parseQuantity('1'.repeat(3_000_000))).toThrow('quantities must match');
    expect(['007', '00.5', '1', '0e3'].map(canonicalQuantity)).toEqual(['007', '500m', '1', '0']);
  });

  it('API-517: a selector of only parentheses is refused quickly', () => {
    expect(() => parseRequirements('('.repeat(900_000))).toThrow("found '('");
  });
});

it('patternSize() measures a regular expression with its repetitions expanded', () => {
  expect(
    ['ab', '(ab){3}', 'a{1,100}', '(a{10}b){10}', '[a-z]{5}\\{2', '((', 'a{'].map(patternSize),
  ).toEqual([2, 12, 100, 130, 7, 0, 1]);
});
