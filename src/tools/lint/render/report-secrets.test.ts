import { expect, test } from 'vitest';
import { lintObjects } from '../lint-objects.ts';
import { claim, deployment, object, secret, set } from '../manifests.fixture.ts';
import { writeFindings } from './write-findings.ts';

test('a --set that the chart puts into a Secret is not printed, whatever its key is', () => {
  const common = [deployment('db'), secret('url: https://hooks.example/Tq7example')];
  const result = lintObjects({
    release: 'db',
    previous: [...common, claim('db')],
    current: common,
  });
  const report = writeFindings(result, { chart: 'repo/db', set: ['hook=Tq7example', 'size=1Gi'] });
  expect(report.upgrade).toMatch(/--reset-then-reuse-values --set size=1Gi$/);
  expect(JSON.stringify(report)).not.toContain('Tq7example');
});

test('a message redacts a secret, but keeps an object name that is also used as a password', () => {
  const auth = object('v1 Secret', 'auth', {
    stringData: { password: 'postgres', token: 'tq7example', pwd: 'upgrade' },
  });
  const of = (serviceName: string) => [auth, set('postgres', { spec: { serviceName } })];
  const result = lintObjects({ previous: of('postgres'), current: of('tq7example') });
  expect(writeFindings(result, {}).findings[0]?.message).toMatch(
    /this upgrade.*"postgres" → "\*\*\*"/,
  );
});
