// `npm run mongodb`: the same answers and cases with real members in pods. It needs a mongod, on
// the PATH or named by MONGOD. Without CASES=all only the first case runs.
import { existsSync, realpathSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { connectToPod } from 'ordinalset';
import { breakObject, mend, startControlPlane, startOperator } from 'ordinalset/testing';
import type { StartedOperator } from 'ordinalset/testing';
import { afterAll, beforeAll, test } from 'vitest';
import { mongodbs } from '../../operators/mongodb/mongodb-kind.ts';
import { mongodbOperator } from '../../operators/mongodb/mongodb-operator.ts';
import { PORT } from '../../operators/mongodb/names.ts';
import { checkAnswers } from './answers.ts';
import { cases } from './cases.ts';
import { Database, newNamespace, type Spec, type World } from './world.ts';

const onPath = (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, 'mongod'));
const mongod = process.env['MONGOD'] ?? onPath.find((path) => existsSync(path));
if (mongod === undefined) throw new Error('there is no mongod: put it on the PATH, or set MONGOD');

/** Its libraries lie beside the folder of the program. */
const installation = {
  name: 'programs',
  hostPath: { path: dirname(dirname(realpathSync(mongod))) },
};
const container = {
  name: 'mongod',
  env: [
    { name: 'PATH', value: '/tmp/programs/bin:/usr/bin:/bin' },
    { name: 'HOME', value: '/data/db' },
  ],
  volumeMounts: [{ name: 'programs', mountPath: '/tmp/programs', readOnly: true }],
};
const spec: Spec = {
  image: 'host',
  storage: '2Gi',
  args: [
    '--wiredTigerCacheSizeGB=0.25',
    '--setParameter=shutdownTimeoutMillisForSignaledShutdown=500',
  ],
  template: { spec: { volumes: [installation], containers: [container] } },
};

let world: World;
let operator: StartedOperator;

beforeAll(async () => {
  const plane = await startControlPlane({
    nodes: 1,
    runtime: 'sandbox',
    controllers: '*,-mongodb',
  });
  world = {
    plane,
    isReal: true,
    spec,
    connect: (namespace, pod, signal) =>
      connectToPod(plane.connection, { namespace, pod, port: PORT, signal }),
    freeze: (namespace, pod, freeze) =>
      freeze
        ? breakObject(plane, `pod/${pod}`, { namespace, freeze })
        : mend(plane, `pod/${pod}`, { namespace }),
  };
  operator = await startOperator(plane, mongodbOperator);
});
afterAll(async () => {
  try {
    await operator.stop();
  } finally {
    await world.plane.stop();
  }
});

async function runCase(run: (typeof cases)[string] | undefined): Promise<void> {
  const db = new Database(world, await newNamespace(world));
  try {
    await run?.(db, world);
  } finally {
    await db.client.resource(mongodbs).deleteCollection({ namespace: db.namespace });
  }
}

const [first, ...others] = Object.entries(cases);

// Side by side: both mostly wait.
test(`the real server answers as the model does; ${first?.[0]}`, async () => {
  await Promise.all([checkAnswers(world), runCase(first?.[1])]);
});

if (process.env['CASES'] === 'all') test.each(others)('%s', (_, run) => runCase(run));
