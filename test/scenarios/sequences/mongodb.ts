// A real MongoDB with TLS, under the official driver.
import { findCondition } from 'ordinalset';
import { expect } from 'vitest';
import { readReport } from '../../../operators/mongodb/member-report.ts';
import { mongodbs } from '../../../operators/mongodb/mongodb-kind.ts';
import { memberNames } from '../../databases/mongodb-stories.ts';
import { GUIDE_USERS, SLOWLY, VerifyingClient } from '../../databases/verifying-client.ts';
import { until } from '../../e2e/support/until.ts';
import { ARGS, mongodbIn } from '../mongodb.ts';
import { siteOf } from '../operator-guides.ts';
import { ON_POOL } from '../profiles.ts';
import type { Stage } from '../scenario.ts';
import { operatedSteps, type OperatedDatabase } from './operated.ts';
import { sequenceScenarios } from './sequence.ts';

/** mongod takes the number of a good version as an option, and refuses a broken one. */
const argsOf = (version: string) => [...ARGS, `--slowms=${version.replace('good-', '')}00`];

async function startMongodb(stage: Stage): Promise<OperatedDatabase> {
  const { namespace } = stage;
  let members = 3;
  let mebibytes = 1500;
  const db = mongodbIn(namespace, ON_POOL);
  await db.create({
    members,
    storage: `${mebibytes}Mi`,
    args: argsOf('1'),
    users: GUIDE_USERS,
    tls: { caOverlapSeconds: 15 },
  });
  const { uri: address } = await db.ready();
  const client = await new VerifyingClient(siteOf(stage)).start('mongodb', address);
  const primary = async () => (await db.ready()).primary;
  const expectAllWrites = async (pods: readonly string[]) => {
    await client.pointAt('');
    const count = await client.expectAllIn(() => db.rows());
    const counts = async () => new Set(await Promise.all(pods.map((pod) => db.countIn(pod)))).size;
    await expect.poll(counts, { timeout: 60_000, interval: 2000 }).toBe(1);
    return count;
  };
  return {
    subject: 'mongodb/shop',
    client,
    address,
    writer: { untilWriting: () => client.untilWriting(), expectAllWrites },
    names: memberNames(siteOf(stage)),
    change: (spec) => db.change(spec),
    rows: () =>
      until(
        'a primary answers',
        async () => db.rowsIn((await db.says(/./)).primary).catch(() => undefined),
        SLOWLY,
      ),
    members: () => Array.from({ length: members }, (_, ordinal) => `shop-${ordinal}`),
    scale: (count) => db.change({ members: (members = count) }),
    update: (version) => db.change({ args: argsOf(version) }),
    growVolumes: () => db.change({ storage: `${(mebibytes += 50)}Mi` }),
    killContainer: (pod) => namespace.shell(pod, 'kill 1', 'mongod'),
    async isSettled() {
      const { metadata, status } = await db.client
        .resource(mongodbs)
        .get({ namespace: namespace.name, name: 'shop' });
      const isTrue = (type: string) => findCondition(status?.conditions, type)?.status === 'True';
      return (
        status?.observedGeneration === metadata.generation &&
        ['Ready', 'CertificatesReady'].every(isTrue)
      );
    },
    async voters() {
      const { config } = await db.at(await primary(), readReport);
      return (config?.members ?? []).map(({ host }) => host.replace(/\..*/, '')).toSorted();
    },
    close() {},
  };
}

export const mongodbSequences = sequenceScenarios({
  name: 'mongodb',
  images: ['mongodb'],
  start: startMongodb,
  groups: operatedSteps,
  scenarios: 5,
  runsInPairs: true,
});
