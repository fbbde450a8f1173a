import { expect, test } from 'vitest';
import type { Finding } from '../../lint/plan/finding.ts';
import { writeFindings } from './write-findings.ts';

const object = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'db' } };
const error: Finding = {
  rule: 'pvc-deleted',
  severity: 'error',
  object,
  message: '',
  steps: [],
  solved: {},
};

test('an upgrade is said to keep the data only if no error was accepted', () => {
  const flags = { chart: './chart', release: 'db' };
  expect(writeFindings([error], flags).upgrade).toBe('helm upgrade db ./chart');
  expect(writeFindings([error, { ...error, accepted: 'a cache' }], flags).upgrade).toBeUndefined();
});
