import { expect, it } from 'vitest';
import { statusError } from '../../core/api/meta/status-error.ts';
import { systemClock } from '../../core/base/clock.ts';
import { createClient } from '../../core/client/create-client.ts';
import { buildSet } from '../../statefulset/controller/plan/testing/set-builder.ts';
import { writeStep } from '../explain/written.ts';
import { reviewScaling } from './review-change.ts';

it('a scale-down whose check has failed needs a confirmation, and a scale-up gets a warning', async () => {
  const refuse = () => Promise.reject(statusError('BadRequest', 'no answer today'));
  const cluster = { client: createClient({ request: refuse } as never), namespace: 'shop' };
  const scaleTo = (to: number) =>
    reviewScaling(cluster as never, [{ object: buildSet(), from: 3, to }], {
      clock: systemClock,
      writeStep,
    });
  const unchecked = (severity: string) => ({
    concerns: [
      { rule: 'unchecked', severity, message: expect.stringContaining('no answer today') },
    ],
  });
  expect(await scaleTo(1)).toMatchObject(unchecked('loss'));
  expect(await scaleTo(5)).toMatchObject(unchecked('warning'));
});
