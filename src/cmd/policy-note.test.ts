import { expect, test } from 'vitest';
import { policyNote } from './policy-note.ts';

test('a connection timeout mentions NetworkPolicies, but only in a pod', () => {
  const inPod = { KUBERNETES_SERVICE_HOST: '10.96.0.1' };
  const timeout = 'Connect Timeout Error (attempted address: 10.96.0.1:443, timeout: 30000ms)';
  expect(policyNote(timeout, inPod)).toContain('NetworkPolicy');
  expect(policyNote(timeout, {})).toBe('');
  expect(policyNote('timed out after 10m waiting until db-0 is ready', inPod)).toBe('');
});
