// Long lists of a pod: the work for them grows with their length, not with its square.
import { expect, test } from 'vitest';
import type { Toleration } from '../generated/types.ts';
import { fieldPath } from '../meta/field-errors.ts';
import { runTimeGrowthFactor, GROWTH_MAX } from '../meta/growth.fixture.ts';
import { validateOnlyAddedTolerations } from './pod/toleration-validation.ts';
import { validateContainerResources } from './resource-validation.ts';

const PATH = fieldPath('x');
const named = (count: number) => Array.from({ length: count }, (_, index) => `n${index}`);

test('API-925: validating added tolerations scales linearly with their number', () => {
  const make = (count: number): Toleration[] =>
    named(count).map((key) => ({ key, operator: 'Exists', effect: 'NoExecute' }));
  const run = (all: Toleration[]) => validateOnlyAddedTolerations(all, all, PATH);
  expect(run(make(10))).toEqual([]);
  expect(runTimeGrowthFactor(2_000, { make, run })).toBeLessThan(GROWTH_MAX);
});

test("validating a container's resource claims scales linearly with their number", () => {
  const make = (count: number) => named(count).map((name) => ({ name }));
  const run = (claims: { name: string }[]) =>
    validateContainerResources({ claims }, PATH, new Set(claims.map(({ name }) => name)));
  expect(run(make(10))).toEqual([]);
  expect(run([{ name: 'a' }, { name: 'a' }])).toHaveLength(1);
  expect(runTimeGrowthFactor(2_000, { make, run })).toBeLessThan(GROWTH_MAX);
});
