import { expect, test } from 'vitest';
import { withForecastDeletions } from './forecast-deletions.ts';

test('no finding advises a stop while the API server would not admit the next pod', () => {
  const object = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web', namespace: 'shop' },
  };
  const steps = [
    { how: 'Stop the old pod.', commands: [{ program: 'kubectl', args: ['delete'] }] },
  ];
  const result = { findings: [{ object, steps }], change: { after: { workloads: [] } } } as never;
  const stepsWith = (rule: string) => {
    const forecast = { object: 'Deployment/web', namespace: 'shop', warnings: [{ rule }] };
    return withForecastDeletions(result, [forecast], [])[0]?.steps;
  };
  expect(stepsWith('not-admitted')).toEqual([
    { how: expect.stringContaining('admit the next pod') },
  ]);
  expect(stepsWith('other')).toEqual(steps);
});
