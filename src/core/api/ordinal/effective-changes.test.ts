import { expect, test } from 'vitest';
import type { PodTemplateSpec } from '../generated/types.ts';
import { effectiveChanges, withTemplateDefaults } from './effective-changes.ts';

const templateWith = (more: object = {}): PodTemplateSpec => ({
  spec: {
    containers: [{ name: 'c', image: 'db', readinessProbe: { tcpSocket: { port: 80 } }, ...more }],
  },
});
const setOf = (template: PodTemplateSpec) => ({
  apiVersion: 'apps.ordinal.dev/v1alpha1',
  kind: 'OrdinalSet',
  metadata: { name: 'db' },
  spec: { template },
});
const fieldsOf = (live: object, wanted: object) =>
  effectiveChanges(
    setOf(withTemplateDefaults(templateWith(live))),
    setOf(templateWith(wanted)),
  ).map(({ field }) => field.replace('spec.template.spec.containers[c].', ''));

test('the defaults that a rollback has written are no changes', () => {
  const resources = { limits: { cpu: '0.5' } };
  expect(fieldsOf({ resources }, { resources })).toEqual([]);
});

test('the removal of a value that differs from its default is a change', () => {
  expect(fieldsOf({ imagePullPolicy: 'Never' }, {})).toEqual(['imagePullPolicy']);
});

test('a mistake is listed without the removed defaults', () => {
  expect(fieldsOf({}, { comand: ['a'] })).toEqual(['comand']);
  expect(fieldsOf({}, { env: 'A' })).toEqual(['env']);
});

test('the defaults that a conversion has left in a claim template are no changes', () => {
  const withClaim = (claim: object) => {
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, ...claim }];
    return { ...setOf({}), spec: { volumeClaimTemplates } };
  };
  const type = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' };
  const changesFrom = (volumeMode: string, spec: object) =>
    effectiveChanges(
      withClaim({ ...type, spec: { volumeMode }, status: { phase: 'Pending' } }),
      withClaim({ spec }),
    ).map(({ field }) => field.replace('spec.volumeClaimTemplates[data].spec.', ''));
  expect(changesFrom('Filesystem', {})).toEqual([]);
  expect(changesFrom('Filesystem', { storageClassName: 'a' })).toEqual(['storageClassName']);
  expect(changesFrom('Filesystem', { volumeMode: 'Block' })).toEqual(['volumeMode']);
  expect(changesFrom('Block', {})).toEqual(['volumeMode']);
});
