import { expect, test } from 'vitest';
import { missingProbeCaveat } from './await-working.ts';

const volumeMounts = [{ name: 'data', mountPath: '/var/lib/postgresql/data' }];
const probe = { readinessProbe: { tcpSocket: { port: 5432 } } };
const podWith = (sidecar: object, server: object) => ({
  apiVersion: 'v1' as const,
  kind: 'Pod' as const,
  metadata: { name: 'db-0' },
  spec: {
    containers: [
      { name: 'logs', image: 'busybox:1', volumeMounts, ...sidecar },
      { name: 'server', image: 'postgres:17', volumeMounts, ...server },
    ],
  },
});

test('the probe of the server counts, and not that of a sidecar before it', () => {
  expect(missingProbeCaveat([podWith({}, probe)])).toBeUndefined();
  expect(missingProbeCaveat([podWith(probe, {})])).toContain('no readiness probe in db-0');
});
