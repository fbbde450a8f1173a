import { expect, test } from 'vitest';
import { linesOf, object, set } from '../manifests.fixture.ts';

const found = linesOf('eviction-blocked');

test.each([
  [{ minAvailable: 3 }, 'warning'],
  [{ minAvailable: '70%' }, 'warning'],
  [{ maxUnavailable: 0 }, 'warning'],
  [{ minAvailable: 2 }, ''],
])(
  'a PDB with %j gets a warning only if it blocks all evictions of three pods',
  (limit, severity) => {
    const spec = { selector: { matchLabels: { app: 'db' } }, ...limit };
    const current = [
      set('db', { spec: { replicas: 3 } }),
      object('policy/v1 PodDisruptionBudget', 'db', { spec }),
    ];
    expect(found({ current }).split(':')[0]).toBe(severity);
  },
);
