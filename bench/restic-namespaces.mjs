// How a night and the hourly check grow with the cluster. `bench/restic.mjs --namespaces` runs this
// file inside the cluster's network.
import { median, row } from './measures.mjs';
import { apply, kubectl, locationOf, measured, ordinal } from './restic-stage.mjs';
import { SECURE, SECURE_POD, startMinio } from './restic-stage.mjs';

const [FEW, MANY] = [3, 30];
const location = `restic:${locationOf('cluster')}`;

/** A restricted namespace with a StatefulSet that has 1 MiB of data. */
function addNamespace(name) {
  const labels = { app: 'db' };
  const container = {
    name: 'main',
    image: 'localhost/busybox:1',
    command: [
      'sh',
      '-c',
      'trap exit TERM; head -c 1048576 /dev/urandom >/data/file; sync; sleep 86400 & wait',
    ],
    securityContext: SECURE,
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '64Mi' } } };
  const spec = {
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: { securityContext: SECURE_POD, containers: [container] },
    },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  };
  const restricted = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  apply(
    name,
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels: restricted } },
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec },
  );
}

/** The first night creates the repositories. The second one is measured, and deletes the first. */
async function nightWith(count) {
  const names = Array.from({ length: count }, (_, index) => `app-${index}`);
  for (const name of names) addNamespace(name);
  for (const name of names) await kubectl(name, 'rollout', 'status', 'sts/db', '--timeout=5m');
  const night = () => ordinal(['backup', location, '-A', '--keep=1']);
  await night();
  const { seconds, peakMiB } = await measured(night);
  row(`a night with ${count} namespaces`, `${seconds.toFixed(0)} s, ${peakMiB.toFixed(0)} MiB`);
  return seconds;
}

/** The check reads only descriptions, so these backups list all PVCs but skip their data. */
async function locationWith(count) {
  const target = `${location}-${count}`;
  for (let night = 0; night < count; night++) await ordinal(['backup', target, '-A']);
  return target;
}

const stopMinio = await startMinio();
try {
  const [few, many] = [await nightWith(FEW), await nightWith(MANY)];
  row(`${MANY} against ${FEW} namespaces`, `${(many / few).toFixed(1)} times`);
  await kubectl(
    'default',
    'annotate',
    'pvc',
    '--all',
    '-A',
    'ordinal.dev/exclude-from-backup=true',
  );
  const targets = [await locationWith(FEW), await locationWith(MANY)];
  const times = [[], []];
  for (let round = 0; round < 5; round++) {
    for (const [index, target] of targets.entries()) {
      const words = ['backup', 'list', target, '-A', '--max-age=26h', `--keep-daily=${MANY}`];
      times[index].push((await measured(() => ordinal(words))).seconds);
    }
  }
  const [short, long] = times.map(median);
  row(
    `the hourly check with ${FEW} and ${MANY} backups`,
    `${short.toFixed(1)} s and ${long.toFixed(1)} s, ${(long / short).toFixed(2)} times`,
  );
} finally {
  stopMinio();
}
