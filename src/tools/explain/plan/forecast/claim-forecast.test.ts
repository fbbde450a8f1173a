import { expect, it } from 'vitest';
import { holdsData } from './claim-forecast.ts';

const claimFrom = (creationTimestamp: string) => ({
  metadata: { name: 'data-web-3', creationTimestamp },
  spec: { volumeName: 'disk' },
});
const extraMember = {
  metadata: {
    name: 'web-3',
    creationTimestamp: '2026-05-02T00:00:01Z',
    annotations: { 'apps.ordinal.dev/extra': 'true' },
  },
  spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-web-3' } }] },
};
const isLoss = (claim: object, pods: object[]) =>
  holdsData(
    { claim, cause: 'retention', isNew: false } as never,
    { pods } as never,
    { steps: [] } as never,
  );

it('a PVC that no pod uses still has its data', () => {
  expect(isLoss(claimFrom('2026-05-02T00:00:00Z'), [])).toBe(true);
});

it('the PVC of an extra member is temporary only if it was created for that member', () => {
  expect(isLoss(claimFrom('2026-05-02T00:00:00Z'), [extraMember])).toBe(false);
  expect(isLoss(claimFrom('2026-04-01T00:00:00Z'), [extraMember])).toBe(true);
});
