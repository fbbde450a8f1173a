// The storage controller of the real cluster: storage-controller DIR SNAPSHOTS. It installs the
// storage classes and, if SNAPSHOTS is `true`, the snapshot API, and then serves them.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { openCluster } from '../../../src/cluster/host/connection/open-cluster.ts';
import { splitKey } from '../../../src/core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../src/core/api/meta/status-error.ts';
import { csiDrivers, customResourceDefinitions } from '../../../src/core/api/other-resources.ts';
import { storageClasses } from '../../../src/core/api/resources.ts';
import { snapshotDefinitions } from '../../../src/core/api/snapshot/snapshot-definitions.ts';
import {
  SNAPSHOT_GROUP,
  volumeSnapshotClasses,
} from '../../../src/core/api/snapshot/snapshot-resources.ts';
import { systemClock } from '../../../src/core/base/clock.ts';
import { errorMessage } from '../../../src/core/base/errors.ts';
import { silentLogger } from '../../../src/core/base/logger.ts';
import { systemRandom } from '../../../src/core/base/random.ts';
import type { Runnable } from '../../../src/core/base/runnable.ts';
import { createController } from '../../../src/core/client/controller.ts';
import { createEventRecorder } from '../../../src/core/client/event-recorder.ts';
import { createInformerFactory } from '../../../src/core/client/informer-factory.ts';
import { watchObjects } from '../../../src/core/client/watches.ts';
import { CLOUD_DRIVER, Disks } from './disks.ts';
import { controlSnapshots, DEFAULT_SNAPSHOT_CLASS } from './snapshots.ts';
import { RETRY, type StorageContext } from './storage-context.ts';
import { controlVolumes, LOCAL_PROVISIONER, SHARED_PROVISIONER } from './volumes.ts';

const [directory = '', hasSnapshots] = process.argv.slice(2);
const { client } = openCluster({ kubeconfig: join(directory, 'admin.conf') });
const basics = { client, clock: systemClock, random: systemRandom, logger: silentLogger };
const informers = createInformerFactory(basics);
const recorder = createEventRecorder({ ...basics, component: CLOUD_DRIVER });
const controllers: Runnable[] = [];

const context: StorageContext = {
  client,
  recorder,
  disks: new Disks(directory),
  control(resource, reconcile) {
    const informer = informers.informer(resource);
    const reconcileKey = async (key: string) => {
      const object = informer.lister.get(splitKey(key));
      try {
        return object && (await reconcile(object));
      } catch (error) {
        console.error(`${resource.kind} ${key}: ${errorMessage(error)}`);
        return RETRY;
      }
    };
    const watches = [watchObjects(informer)];
    controllers.push(
      createController({ ...basics, name: resource.kind, watches, reconcile: reconcileKey }),
    );
  },
};

async function installSnapshotApi(): Promise<void> {
  for (const definition of snapshotDefinitions) {
    if (definition.spec.group !== SNAPSHOT_GROUP) continue;
    await client.resource(customResourceDefinitions).create(definition);
  }
  const classes = client.resource(volumeSnapshotClasses);
  while (!(await classes.list().catch(ignoring(isNotFound)))) await sleep(200);
  await classes.create({
    apiVersion: `${SNAPSHOT_GROUP}/v1`,
    kind: 'VolumeSnapshotClass',
    metadata: { name: 'cloud', annotations: { [DEFAULT_SNAPSHOT_CLASS]: 'true' } },
    driver: CLOUD_DRIVER,
    deletionPolicy: 'Delete',
  });
}

async function installStorageClasses(): Promise<void> {
  await client.resource(csiDrivers).create({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSIDriver',
    metadata: { name: CLOUD_DRIVER },
    spec: { attachRequired: true },
  });
  // `cloud` comes last, because cluster.sh waits for it.
  const classes = { local: LOCAL_PROVISIONER, shared: SHARED_PROVISIONER, cloud: CLOUD_DRIVER };
  for (const [name, provisioner] of Object.entries(classes)) {
    const annotations = { 'storageclass.kubernetes.io/is-default-class': `${name === 'cloud'}` };
    await client.resource(storageClasses).create({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name, annotations },
      provisioner,
      volumeBindingMode: 'WaitForFirstConsumer',
      allowVolumeExpansion: true,
    });
  }
}

if (hasSnapshots === 'true') {
  await installSnapshotApi();
  controlSnapshots(context);
}
await installStorageClasses();
controlVolumes(context);
for (const runnable of [recorder, informers, ...controllers]) await runnable.start();
// While the API server is down, no connection keeps this process alive.
setInterval(() => {}, 3600_000);
