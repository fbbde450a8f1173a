import { expect, test } from 'vitest';
import { unusedEntries } from './acceptance.ts';
import type { Acceptance, Finding } from './finding.ts';

const object = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' } };
const finding = { rule: 'pvc-deleted', severity: 'error', object } as Finding;
const entry = (name: string) => ({ rule: 'pvc-deleted', object: name, reason: 'a cache' }) as const;
const isUnused = (acceptance: Acceptance, findings: Finding[], isUpgrade = false) =>
  unusedEntries([acceptance], { findings, objects: [object], isUpgrade }).length > 0;

test('an accept entry with a mistyped object is reported as unused while its rule has an open finding', () => {
  expect(isUnused(entry('pvc/dtaa'), [finding])).toBe(true);
  expect(isUnused(entry('pvc/data'), [finding])).toBe(false);
  expect(isUnused(entry('pvc/old'), [{ ...finding, accepted: 'a cache' }])).toBe(false);
});

test('an accept entry for an upgrade rule is reported as unused only when an upgrade is linted', () => {
  expect([true, false].map((one) => isUnused(entry('pvc/old'), [], one))).toEqual([true, false]);
});

test('an accept entry that audit may need is reported as unused only if lint has seen its object', () => {
  const standing = (name: string) => ({
    ...entry(name),
    rule: 'pvc-deleted-on-uninstall' as const,
  });
  expect(isUnused(standing('pvc/data'), [], true)).toBe(true);
  expect(isUnused(standing('pvc/elsewhere'), [], true)).toBe(false);
});
