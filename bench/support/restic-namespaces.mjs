// How a night grows with the number of namespaces, how long a member is down among them, and how
// the hourly check grows with the number of backups.
// `bench/restic.mjs` runs this file inside the cluster's network.
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { comparison } from './against.mjs';
import { median, row } from './measures.mjs';
import {
  apply,
  home,
  kubectl,
  locationOf,
  measured,
  ordinal,
  SECURE,
  SECURE_POD,
  startMinio,
  withDowntime,
} from './restic-stage.mjs';

const [, mode, buildsText, counts] = process.argv.slice(2);
const builds = JSON.parse(buildsText);
const ROUNDS = 3;
const FEW = 3;
const MANY = 30;
const location = `restic:${locationOf('cluster')}`;

/** A restricted namespace with a StatefulSet that has 1 MiB of data. */
function addNamespace(name, storageClassName = 'cloud') {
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
  const resources = { requests: { storage: '64Mi' } };
  const claim = { accessModes: ['ReadWriteOnce'], storageClassName, resources };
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

async function addNamespaces(count) {
  const names = Array.from({ length: count }, (_, index) => `app-${index}`);
  for (const name of names) addNamespace(name);
  for (const name of names) await kubectl(name, 'rollout', 'status', 'sts/db', '--timeout=5m');
  return names;
}

/**
 * A first night creates the repositories, and the builds then take turns in them. Each later night
 * deletes the one before it. Prints the seconds of all rounds, and their medians.
 */
async function compareNights(title, { flags = [], around = measured, figure = 'seconds' } = {}) {
  const night = ({ command }) =>
    ordinal(['backup', location, '-A', '--keep=1', ...flags], { command });
  await night(builds[0]);
  const results = new Map(builds.map((build) => [build, []]));
  for (let round = 0; round < ROUNDS; round++) {
    for (const build of round % 2 ? builds.toReversed() : builds) {
      const { [figure]: seconds, peakMiB } = await around(() => night(build));
      row(`  ${build.name}`, `${seconds.toFixed(1)} s, ${peakMiB.toFixed(0)} MiB`);
      results.get(build).push(seconds);
    }
  }
  const medians = [...results.values()].map(median);
  row(title, `${medians[0].toFixed(1)} s${comparison(builds, medians)}`);
}

async function compareCounts() {
  for (const count of counts.split(',').map(Number)) {
    await addNamespaces(count);
    await compareNights(`a night with ${count} namespaces`);
  }
}

/** One namespace has no snapshots. By its name, others are copied before it and after it. */
async function compareDowntimes() {
  const name = 'app-0-local';
  addNamespace(name, 'local');
  await addNamespaces(FEW + 1);
  await compareNights('the downtime of a member without snapshots', {
    flags: ['--allow-downtime'],
    around: (night) => withDowntime(name, night),
    figure: 'downtime',
  });
}

/**
 * One location is an early copy of the other. Two new repositories would differ in the time that it
 * takes to open them, because `restic init` adapts the key derivation to the load of the machine.
 */
async function locationsWithFewAndMany() {
  const folder = join(home, 'minio/bucket/cluster');
  for (let night = 1; night <= MANY; night++) {
    await ordinal(['backup', location, '-A']);
    if (night === FEW) cpSync(folder, `${folder}-early`, { recursive: true });
  }
  return [`${location}-early`, location];
}

/** All PVCs are in the backups, but only one with its data. Otherwise this would take hours. */
async function compareChecks() {
  for (const name of (await addNamespaces(MANY)).slice(1))
    await kubectl(name, 'annotate', 'pvc', '--all', 'ordinal.dev/exclude-from-backup=true');
  const targets = await locationsWithFewAndMany();
  const times = [[], []];
  for (let round = 0; round < 9; round++) {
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
}

const stopMinio = await startMinio();
try {
  await { namespaces: compareCounts, downtime: compareDowntimes, 'hourly-check': compareChecks }[
    mode
  ]();
} finally {
  stopMinio();
}
