// The cases of commands.mjs that read or change the data of volumes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { generatedSet, writeManifests } from './object-commands.mjs';
import { RELEASE_ANNOTATIONS, releaseObjects } from './shop-release.mjs';

/** A backup trusts the change time of a file only if it is a few seconds old, as at night. */
const SETTLE_MS = 3000;
const MOVE_WITH_TAR = [
  'tar',
  'mkdir moved && tar --zstd -c source | tar --zstd -xC moved && sync -f moved',
];
const restic = (words) => ['restic', `restic --quiet --repo plain ${words}`];

/** Fills the folder `source` with files of up to 4 KiB. */
function writeFiles({ cwd, random }, count) {
  for (let file = 0; file < count; file++) {
    const folder = join(cwd, 'source', String(Math.floor(file / 500)));
    mkdirSync(folder, { recursive: true });
    const rows = Array.from({ length: 1 + random(160) }, () => `customer ${random(1e9)} paid\n`);
    writeFileSync(join(folder, `order-${file}`), rows.join(''));
  }
}

const fill = ({ run }, pod) =>
  run(`tar -cC source . | ordinal exec -i ${pod} -- sh -c 'tar -xC /data && sync -f /data'`);

/** Starts the set `db`. Its volume and the folder `source` have the same files. */
async function startWithFiles(stage, count) {
  const { run } = stage;
  writeFiles(stage, count);
  stage.up('ordinal');
  writeManifests(stage, 'db.yaml', [generatedSet(stage, 'db', { storage: '4Gi' })]);
  run('ordinal apply -f db.yaml --wait');
  fill(stage, 'db-0');
  Object.assign(stage.env, { RESTIC_PASSWORD: 'bench', ORDINAL_MIN_READY: '1ms' });
  run(restic('init')[1]);
  await sleep(SETTLE_MS);
}

/** `reader` is the peer of the commands that read a backup. */
async function backups(stage, target, reader = 'restic --repo plain') {
  const { time } = stage;
  const reading = (words) => ['restic', `${reader} ${words}`];
  const backup = `ordinal backup ${target} sts/db`;
  await time('first backup', backup, { changes: true, peer: restic('backup source') });
  stage.run(restic('backup source')[1]);
  await time('unchanged backup', backup, { peer: restic('backup source') });
  await time('backup files', `ordinal backup files ${target} sts/db`, {
    peer: reading('ls --long latest'),
  });
  await time('backup extract', `ordinal backup extract ${target} sts/db --to extracted`, {
    peer: reading('restore --quiet latest --target first'),
  });
  await time('restore of a copy', `ordinal restore ${target} sts/db --new-namespace copy`, {
    peer: reading('restore --quiet latest --target second'),
  });
}

async function files(stage) {
  const { time } = stage;
  await startWithFiles(stage, 10_000 * stage.size);
  await backups(stage, 'backups');
  await time('backup verify', 'ordinal backup verify backups sts/db');
  await time('restore --in-place', 'ordinal restore backups sts/db --in-place');
}

async function moves(stage) {
  const { time, run } = stage;
  await startWithFiles(stage, 10_000 * stage.size);
  await time('save', 'ordinal save checkpoint', {
    changes: true,
    peer: ['tar', 'tar --zstd -cf saved.tar.zst source'],
  });
  await time('reset', 'ordinal reset --to checkpoint');
  run('ordinal rollout status sts/db');
  stage.up('other');
  await time('move --at-once', 'ordinal move sts/db --to other --at-once', {
    changes: true,
    peer: MOVE_WITH_TAR,
  });
  await time('reassign', 'ordinal reassign pvc/data-db-0 --to spare');
}

/** A release with a small set, and a Deployment that has the files. */
async function application(stage) {
  const { run } = stage;
  // Earlier revisions move only the sets of a release, which is less work.
  if (!run('ordinal move --help').includes('deploy/')) return;
  writeFiles(stage, 10_000 * stage.size);
  stage.up('ordinal');
  const set = generatedSet(stage, 'db');
  set.metadata.annotations = RELEASE_ANNOTATIONS;
  const objects = [...releaseObjects(set.spec.template.spec), set];
  writeManifests(stage, 'shop.yaml', objects);
  run('ordinal apply -f shop.yaml --wait');
  fill(stage, 'deploy/web');
  await sleep(SETTLE_MS);
  stage.up('other');
  await stage.time('move release/shop', 'ordinal move release/shop --to other --at-once', {
    peer: MOVE_WITH_TAR,
  });
}

async function inRestic(stage) {
  await startWithFiles(stage, 10_000 * stage.size);
  await withMinio(stage, () => {
    const base = `s3:${stage.env.AWS_ENDPOINT_URL}/bench/r`;
    return backups(stage, `restic:${base}`, `restic --no-lock --repo ${base}/volumes-default`);
  });
}

async function inS3(stage) {
  await startWithFiles(stage, 10_000 * stage.size);
  await withMinio(stage, () => backups(stage, 's3://bench/plain'));
}

/** Pods cannot reach the machine's loopback addresses, so it listens at one for documentation. */
async function withMinio({ cwd, env, run }, work) {
  const address = '192.0.2.1:9000';
  run('ip address replace 192.0.2.1/32 dev lo');
  const [user, password] = ['bench', 'bench-password'];
  Object.assign(env, { AWS_ACCESS_KEY_ID: user, AWS_SECRET_ACCESS_KEY: password });
  Object.assign(env, { AWS_ENDPOINT_URL: `http://${address}`, AWS_REGION: 'us-east-1' });
  mkdirSync(join(cwd, 'minio/bench'), { recursive: true });
  const settings = { MINIO_ROOT_USER: user, MINIO_ROOT_PASSWORD: password, MINIO_UPDATE: 'off' };
  const args = ['server', '--quiet', '--address', address, 'minio'];
  const server = spawn('minio', args, { cwd, env: { ...env, ...settings }, stdio: 'ignore' });
  try {
    run(
      `curl -sf --retry 30 --retry-all-errors --retry-delay 1 http://${address}/minio/health/ready`,
    );
    await work();
  } finally {
    server.kill();
    await once(server, 'exit');
  }
}

async function stored(stage) {
  const { time, cwd, build } = stage;
  await startWithFiles(stage, 10);
  const source = `import { backup, openCluster } from '${join(build.folder, 'dist/index.js')}';
    const cluster = openCluster();
    for (let n = 0; n < ${10 * stage.size}; n++) await backup(cluster, { to: 'backups', set: 'sts/db' });
    process.exit();`;
  writeFileSync(join(cwd, 'nights.mjs'), source);
  stage.run('node nights.mjs');
  await time('backup list', 'ordinal backup list backups');
  await time('backup --keep', 'ordinal backup backups sts/db --keep 1000');
  await time('restore --dry-run', 'ordinal restore backups sts/db --in-place --dry-run');
  await time('backup prune', 'ordinal backup prune backups --keep 1');
}

export const DATA_GROUPS = {
  files: { title: '10,000 small files, and 100,000, in a folder', run: files },
  s3: { title: 'The same in S3, with the CPU time of MinIO', run: inS3 },
  restic: { title: 'The same in restic on S3, with the CPU time of MinIO', run: inRestic },
  moves: { title: 'The same in checkpoints and moves', run: moves },
  application: { title: 'The same in a Deployment of a Helm release', run: application },
  stored: { title: '10 stored backups, and 100', run: stored },
};
