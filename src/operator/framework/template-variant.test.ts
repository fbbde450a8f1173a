import { expect, test } from 'vitest';
import { FIRST_VARIANT, variantAnnotations, variantToKeep } from './template-variant.ts';

const setWith = (annotations = {}) => ({
  apiVersion: 'v1',
  kind: 'OrdinalSet',
  metadata: { annotations },
});

test('a set keeps its pod template variant until the user changes the template', () => {
  const set = setWith(variantAnnotations('v2', { variant: 'v2', image: 'db:1' }));
  expect(variantToKeep(set, (variant) => ({ image: 'db:1', variant }))).toBe('v2');
  expect(variantToKeep(set, (variant) => ({ image: 'db:2', variant }))).toBeUndefined();
});

test('an existing set without annotations keeps the first variant, and a new set has no variant to keep', () => {
  expect(variantToKeep(setWith(), () => ({}))).toBe(FIRST_VARIANT);
  expect(variantToKeep(undefined, () => ({}))).toBeUndefined();
});
