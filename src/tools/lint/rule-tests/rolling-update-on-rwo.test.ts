import { expect, test } from 'vitest';
import { claim, deployment, linesOf } from '../manifests.fixture.ts';

const found = linesOf('rolling-update-on-rwo');

const recreating = deployment('db', { spec: { strategy: { type: 'Recreate' } } });

test('a Deployment with a rolling update on a ReadWriteOnce PVC gets a warning', () => {
  expect(found({ current: [deployment('db'), claim('db')] })).toMatch(/^warning: /);
  expect(found({ current: [recreating, claim('db')] })).toBe('');
  expect(
    found({ current: [deployment('db'), claim('db', { accessModes: ['ReadWriteMany'] })] }),
  ).toBe('');
});

test('an upgrade that introduces a rolling update on a ReadWriteOnce PVC is an error', () => {
  const current = [deployment('db', { container: { image: 'app:2' } }), claim('db')];
  expect(found({ previous: [recreating, claim('db')], current })).toMatch(
    /^error: .*delete deployment/,
  );
  expect(found({ previous: [deployment('db'), claim('db')], current })).toMatch(
    /^warning: This upgrade/,
  );
});

test('an installed Deployment gets the patch without which Helm 4 rejects the new strategy', () => {
  const current = [deployment('db'), claim('db')];
  expect(found({ previous: current, current })).toMatch(
    /patch deployment\/db .*"rollingUpdate":null/,
  );
  expect(found({ current })).not.toContain('patch');
});
