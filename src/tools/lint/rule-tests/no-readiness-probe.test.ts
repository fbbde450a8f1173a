import { expect, test } from 'vitest';
import { linesOf, set } from '../manifests.fixture.ts';

const found = linesOf('no-readiness-probe');

test('a missing readiness probe gets a warning only if the set has several members', () => {
  const spec = { replicas: 2 };
  const container = { readinessProbe: { tcpSocket: { port: 1 } } };
  expect(found({ current: [set('db', { spec })] })).toMatch(/^warning: /);
  expect(found({ current: [set('db', { spec, container }), set('single')] })).toBe('');
});
