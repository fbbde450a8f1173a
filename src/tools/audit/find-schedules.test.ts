import { expect, test } from 'vitest';
import { cronJobs } from '../../core/api/other-resources.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { seededRandom } from '../../core/base/random.ts';
import { createClient } from '../../core/client/create-client.ts';
import { createFakeApi } from '../../core/client/testing/fake-api.ts';
import { findSchedules } from './find-schedules.ts';

const annotations = { 'meta.helm.sh/release-name': 'app' };
const metadata = { namespace: 'shop', name: 'db', annotations };
const set = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata };

test.each([
  ['backup /to sts/db -n shop', true],
  ['backup /to release/app -n shop', true],
  ['backup /to namespace/shop', true],
  ['backup /to', true],
  ['backup /to --exclude-namespace shop', false],
  ['backup /to sts/db', false],
  ['backup /to sts/other -n shop', false],
  ['audit', false],
])('a CronJob in another namespace with `ordinal %s` backs the set up: %s', async (words, does) => {
  const client = createClient(
    createFakeApi({ clock: new ManualClock(), random: seededRandom(1) }).transport,
  );
  const containers = [{ name: 'main', command: ['ordinal', ...words.split(' ')] }];
  await client.resource(cronJobs).create({
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { namespace: 'tools', name: 'nightly' },
    spec: { schedule: '@daily', jobTemplate: { spec: { template: { spec: { containers } } } } },
  });
  expect(await findSchedules(client, [set])).toEqual(does ? ['tools/nightly'] : []);
});
