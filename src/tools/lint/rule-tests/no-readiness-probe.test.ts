import { expect, test } from 'vitest';
import { linesOf, set } from '../manifests.fixture.ts';

const found = linesOf('no-readiness-probe');

test('only a set with several members needs a readiness probe', () => {
  const [spec, container] = [{ replicas: 2 }, { readinessProbe: { tcpSocket: { port: 1 } } }];
  expect(found({ current: [set('db', { spec })] })).toMatch(/^warning: /);
  expect(found({ current: [set('db', { spec, container }), set('single')] })).toBe('');
});
