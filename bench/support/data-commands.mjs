// The cases of commands.mjs that read or change the data of volumes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { generatedSet, writeManifests } from './object-commands.mjs';

/** A backup trusts the change time of a file only if it is a few seconds old, as at night. */
const SETTLE_MS = 3000;
const restic = (words) => ['restic', `restic --quiet --repo plain ${words}`];

/** Starts the set `db`. Its volume and the folder `source` have the same files of up to 4 KiB. */
async function startWithFiles(stage, count) {
  const { cwd, random, run } = stage;
  for (let file = 0; file < count; file++) {
    const folder = join(cwd, 'source', String(Math.floor(file / 500)));
    mkdirSync(folder, { recursive: true });
    const rows = Array.from({ length: 1 + random(160) }, () => `customer ${random(1e9)} paid\n`);
    writeFileSync(join(folder, `order-${file}`), rows.join(''));
  }
  stage.up('ordinal');
  writeManifests(stage, 'db.yaml', [generatedSet(stage, 'db', { storage: '4Gi' })]);
  run('ordinal apply -f db.yaml --wait');
  run("tar -cC source . | ordinal exec -i db-0 -- sh -c 'tar -xC /data && sync -f /data'");
  Object.assign(stage.env, { RESTIC_PASSWORD: 'bench', ORDINAL_MIN_READY: '1ms' });
  run(restic('init')[1]);
  await sleep(SETTLE_MS);
}

async function backups(stage, target) {
  const { time } = stage;
  const backup = `ordinal backup ${target} sts/db`;
  await time('first backup', backup, { changes: true, peer: restic('backup source') });
  stage.run(restic('backup source')[1]);
  await time('unchanged backup', backup, { peer: restic('backup source') });
  await time('backup files', `ordinal backup files ${target} sts/db`, {
    peer: ['restic', 'restic --repo plain ls --long latest'],
  });
  await time('backup extract', `ordinal backup extract ${target} sts/db --to extracted`, {
    peer: restic('restore latest --target first'),
  });
  await time('restore of a copy', `ordinal restore ${target} sts/db --new-namespace copy`, {
    peer: restic('restore latest --target second'),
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
    peer: ['tar', 'mkdir moved && tar --zstd -c source | tar --zstd -xC moved && sync -f moved'],
  });
  await time('reassign', 'ordinal reassign pvc/data-db-0 --to spare');
}

async function inRestic(stage) {
  await startWithFiles(stage, 10_000 * stage.size);
  await withMinio(stage, () => backups(stage, `restic:s3:${stage.env.AWS_ENDPOINT_URL}/bench/r`));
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
  stored: { title: '10 stored backups, and 100', run: stored },
};
