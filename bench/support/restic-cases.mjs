// The measurements of bench/restic.mjs, which runs this file inside the cluster's network.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { median, row } from './measures.mjs';
import {
  apply,
  bucketTraffic,
  home,
  kubectl,
  locationOf,
  measured,
  ordinal,
  resticPod,
  SECURE,
  SECURE_POD,
  startMinio,
  storedBytes,
  withDowntime,
  withPeak,
} from './restic-stage.mjs';

const IN_POSTGRESQL =
  'PATH=$PATH:$(echo /usr/lib/postgresql/*/bin); export PGHOST=/tmp PGDATA=/data/pg PGDATABASE=postgres';
const FILE_KIB = 128;

const DATA = {
  postgresql: {
    server: `${IN_POSTGRESQL}; [ -d $PGDATA ] || initdb; chmod 700 $PGDATA
pg_ctl start -w -o '-k /tmp -c max_wal_size=128MB'; trap 'pg_ctl stop -m fast; exit' TERM`,
    // A unit of pgbench's scale has 15 MiB.
    fill: (mebibytes) =>
      `${IN_POSTGRESQL}; pgbench -i -q -I dtGvp -s ${Math.ceil(mebibytes / 15)}; psql -c checkpoint`,
    change: () =>
      `${IN_POSTGRESQL}; psql -c 'update pgbench_accounts set abalance = abalance + 1 where aid <= 1000' -c checkpoint`,
    load: `${IN_POSTGRESQL}; pgbench -n -R 100 -T 3600 </dev/null >/dev/null 2>&1 &`,
    file: 'pg/postgresql.conf',
  },
  files: {
    server: 'trap exit TERM',
    fill: (mebibytes) => `for folder in $(seq ${mebibytes / 32}); do mkdir /data/$folder
head -c 32M /dev/urandom | split -b ${FILE_KIB}K -d -a 3 - /data/$folder/; done`,
    change: (round) => `for file in /data/${round}/0[01]?; do echo changed >>$file; done`,
    file: '1/100',
  },
};

const claimSpec = (mebibytes) => ({
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: `${Math.ceil(mebibytes * 1.4) + 600}Mi` } },
});

function setOf({ server }, mebibytes) {
  const labels = { app: 'db' };
  const container = {
    name: 'main',
    image: 'ghcr.io/zalando/spilo-17:4.0-p3',
    command: ['sh', '-ec', `${server}; touch /tmp/ready; sleep 86400 & wait`],
    readinessProbe: {
      exec: { command: ['test', '-e', '/tmp/ready'] },
      periodSeconds: 1,
      timeoutSeconds: 10,
    },
    securityContext: SECURE,
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const template = {
    metadata: { labels },
    spec: { securityContext: SECURE_POD, containers: [container] },
  };
  const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claimSpec(mebibytes) }];
  const spec = { selector: { matchLabels: labels }, template, volumeClaimTemplates };
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec };
}

async function startApplication(namespace, data, mebibytes) {
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  apply(
    namespace,
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } },
    setOf(data, mebibytes),
  );
  await kubectl(namespace, 'rollout', 'status', 'sts/db', '--timeout=5m');
  const inPod = (script) => kubectl(namespace, 'exec', 'db-0', '--', 'sh', '-ec', script);
  await inPod(`${data.fill(mebibytes)}; sync -f /data`);
  const words = (prefix) => [
    'backup',
    `restic:${locationOf(prefix)}`,
    'sts/db',
    '-n',
    namespace,
    '--without-snapshots',
  ];
  const script = (first) => `${first} restic backup --quiet --host plain --exclude lost+found .`;
  return {
    inPod,
    words,
    ours: (prefix = namespace) =>
      measured(() => withDowntime(namespace, () => ordinal(words(prefix)))),
    plain: (first = '') =>
      measured(() =>
        resticPod(namespace, {
          claim: 'data-db-0',
          prefix: `${namespace}-plain`,
          script: script(first),
        }),
      ),
  };
}

const megabytes = (bytes) => `${(bytes / 1e6).toFixed(2)} MB`;
const seconds = (value) => `${value.toFixed(1)} s`;
const compare = (title, [ours, theirs], format) =>
  row(`  ${title}`, `${format(ours)} against ${format(theirs)}: ${(ours / theirs).toFixed(2)} ×`);

async function measureBackups(namespace, data, app) {
  const first = [await app.ours(), await app.plain('restic init;')];
  compare(
    'time of the first backup',
    first.map((one) => one.seconds),
    seconds,
  );
  const ours = [];
  const plain = [];
  const restarts = [];
  for (let round = 1; round <= 5; round++) {
    await app.inPod(data.change(round));
    ours.push(await app.ours());
    plain.push(await app.plain());
    if (round <= 3)
      restarts.push(
        await withDowntime(namespace, async () => {
          await kubectl(namespace, 'delete', 'pod/db-0');
        }),
      );
  }
  const medians = (key, ...lists) => lists.map((list) => median(list.map((one) => one[key])));
  compare(
    'stored after six backups',
    [namespace, `${namespace}-plain`].map(storedBytes),
    megabytes,
  );
  compare('uploaded for a change', medians('uploaded', ours, plain), megabytes);
  compare('time of such a backup', medians('seconds', ours, plain), seconds);
  compare('downtime, against a restart', medians('downtime', ours, restarts), seconds);
  return [first[0], ...ours];
}

async function measureReading(namespace, data, mebibytes) {
  const location = `restic:${locationOf(namespace)}`;
  const prefix = `${namespace}-plain`;
  const extract = [
    'backup',
    'extract',
    location,
    `--to=${join(home, namespace)}`,
    `--path=data-db-0/${data.file}`,
  ];
  const dump = ['restic', '-r', locationOf(prefix), 'dump', 'latest', `/${data.file}`];
  const files = [await measured(() => ordinal(extract)), await measured(() => withPeak(dump))];
  compare(
    'downloaded for one file',
    files.map((one) => one.downloaded),
    megabytes,
  );
  const ours = await measured(() =>
    ordinal(['restore', location, 'pvc/data-db-0', '-n', namespace, '--new-name=ours']),
  );
  await kubectl(namespace, 'delete', 'pvc/ours');
  const plain = await measured(async () => {
    apply(namespace, {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'plain' },
      spec: claimSpec(mebibytes),
    });
    await resticPod(namespace, {
      claim: 'plain',
      prefix,
      script: 'restic restore --quiet latest --target .; sync -f .',
    });
  });
  await kubectl(namespace, 'delete', 'pvc/plain');
  compare('time of a restore', [ours.seconds, plain.seconds], seconds);
  return [files[0], ours];
}

async function measureRepetition(namespace, app, whole) {
  const prefix = `${namespace}-killed`;
  const before = bucketTraffic().uploaded;
  await ordinal(app.words(prefix), {
    isOver: () => bucketTraffic().uploaded - before > whole * 0.75,
  });
  await kubectl(namespace, 'delete', 'jobs', '--all', '--cascade=foreground');
  compare(
    'uploaded after a kill at 3/4, against all',
    [(await app.ours(prefix)).uploaded, whole],
    megabytes,
  );
}

async function measureCase(kind, mebibytes) {
  const namespace = `${kind}-${mebibytes}`;
  const data = DATA[kind];
  console.log(`${kind}, ${mebibytes} MiB: Ordinal against plain restic`);
  const app = await startApplication(namespace, data, mebibytes);
  const backups = await measureBackups(namespace, data, app);
  const all = [...backups, ...(await measureReading(namespace, data, mebibytes))];
  const most = (key) => Math.max(...all.map((one) => one[key]));
  const share = ((100 * most('apiBytes')) / (mebibytes * 2 ** 20)).toFixed(3);
  row(
    '  through the API server, at most',
    `${megabytes(most('apiBytes'))}: ${share} % of the volume`,
  );
  row('  memory of the command and its restic', `${most('peakMiB').toFixed(0)} MiB`);
  if (data.load) {
    await app.inPod(data.load);
    row('  downtime under random writes', seconds((await app.ours()).downtime));
  } else await measureRepetition(namespace, app, backups[0].uploaded);
  await kubectl(namespace, 'delete', 'namespace', namespace);
  for (const ending of ['', '-plain', '-killed'])
    rmSync(join(home, 'minio/bucket', namespace + ending), { recursive: true, force: true });
}

/** With the helper pod's settings, but outside a pod, where its memory can be read. */
async function measureMillion() {
  const volume = join(home, 'million');
  for (let file = 0; file < 1e6; file++) {
    if (file % 1000 === 0) mkdirSync(join(volume, `${file / 1000}`), { recursive: true });
    writeFileSync(join(volume, `${Math.floor(file / 1000)}/${file}`), `${file}`);
  }
  const variables = {
    GOMEMLIMIT: '1GiB',
    GOMAXPROCS: '2',
    RESTIC_REPOSITORY: locationOf('million'),
  };
  const restic = (...words) => withPeak(['restic', '--quiet', ...words], { variables });
  await restic('init');
  console.log("a million files: restic's memory, of the helper pod's 2,048 MiB");
  row('  backup', `${(await restic('backup', volume)).peakMiB.toFixed(0)} MiB`);
  const restored = await restic('restore', 'latest', `--target=${volume}-restored`);
  row('  restore', `${restored.peakMiB.toFixed(0)} MiB`);
}

const [sizes, kinds] = process.argv.slice(3).map((list) => list.split(','));
const stopMinio = await startMinio();
try {
  for (const mebibytes of sizes.map(Number))
    for (const kind of kinds.filter((one) => one in DATA)) await measureCase(kind, mebibytes);
  if (kinds.includes('million')) await measureMillion();
} finally {
  stopMinio();
}
