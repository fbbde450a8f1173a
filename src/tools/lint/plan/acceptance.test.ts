import { expect, test } from 'vitest';
import { unusedEntries } from './acceptance.ts';
import type { Acceptance, Finding } from './finding.ts';

const object = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' } };
const finding = { rule: 'pvc-deleted', severity: 'error', object } as Finding;
const entry = (name: string) => ({ rule: 'pvc-deleted', object: name, reason: 'a cache' }) as const;
const isUnused = (one: Acceptance, findings: Finding[], isUpgrade = false) =>
  unusedEntries([one], { findings, objects: [object], isUpgrade }).length > 0;

test('an entry with a mistyped object is reported while its rule has an open finding', () => {
  expect(isUnused(entry('pvc/dtaa'), [finding])).toBe(true);
  expect(isUnused(entry('pvc/data'), [finding])).toBe(false);
  expect(isUnused(entry('pvc/old'), [{ ...finding, accepted: 'a cache' }])).toBe(false);
});

test('only an upgrade shows that an entry about upgrades is unused', () => {
  expect([true, false].map((one) => isUnused(entry('pvc/old'), [], one))).toEqual([true, false]);
});

test('an entry that audit may need is reported only if lint has seen its object', () => {
  const standing = (name: string) => ({
    ...entry(name),
    rule: 'pvc-deleted-on-uninstall' as const,
  });
  expect(isUnused(standing('pvc/data'), [], true)).toBe(true);
  expect(isUnused(standing('pvc/elsewhere'), [], true)).toBe(false);
});
