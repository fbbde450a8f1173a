import { expect, test } from 'vitest';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { LessonObjects } from './lesson-objects.ts';

test('an experiment writes only to a volume that was provisioned for its PVC', async () => {
  const check = (volumeName: string) => {
    const get = async () => ({ metadata: { uid: '7' }, spec: { volumeName } });
    const stage = new LessonObjects(
      { client: { resource: () => ({ get }) } } as never,
      new ManualClock(),
      AbortSignal.any([]),
    );
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }];
    return stage.assertOwnVolume({ metadata: { name: 'db-0' }, spec: { volumes } } as never);
  };
  await check('pvc-7');
  await expect(check('mine')).rejects.toThrow('that the experiment has not created');
});
