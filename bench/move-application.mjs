// How long a release with a set, and a Deployment with 1 GiB of files, is down in `ordinal move`.
// It is compared with stopping the Deployment, and copying its PVC with a backup and a restore.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { deployments, persistentVolumeClaims, secrets } from '../dist/index.js';
import { row } from './support/measures.mjs';
import { createNotingSet, moveWords, noted, notingPod } from './support/noting-set.mjs';
import { withServer } from './support/pod-server.mjs';
import { RELEASE_ANNOTATIONS, releaseObjects, webDeployment } from './support/shop-release.mjs';

const RATIO_MAX = 1 / 3;
const namespace = 'default';

function run(args) {
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`ordinal ${args[1]}: ${stderr}`);
}

const webPod = (notes) => notingPod('web', { notes, files: 256, mib: 1024 }).spec;

async function install(client, notes) {
  const [record, claim, web] = releaseObjects(webPod(notes));
  await client.resource(secrets).create(record);
  await client.resource(persistentVolumeClaims).create(claim);
  await client.resource(deployments).create(web);
  const annotations = RELEASE_ANNOTATIONS;
  await createNotingSet(client, 'db', { notes, files: 8, mib: 64, annotations });
  for (const pod of ['web', 'db-0']) await noted(notes, pod, 1);
}

async function withBackup(servers, { notes, backups }) {
  const [command] = moveWords('', servers);
  const at = ({ data }, ...args) =>
    run([command, ...args, '--kubeconfig', join(data, 'kubeconfig')]);
  const stop = { type: 'merge', body: { spec: { replicas: 0 } } };
  await servers.from.client.resource(deployments).patch({ namespace, name: 'web' }, stop);
  await noted(notes, 'web', 2);
  at(servers.from, 'backup', backups, 'deploy/web');
  at(servers.to, 'restore', backups, 'pvc/files');
  run([...moveWords('sts/db', servers), '--at-once']);
  await servers.to.client.resource(deployments).create(webDeployment(webPod(notes)));
}

/** From the first pod's last moment to the last pod's first, in seconds. */
async function downtimeOf(move) {
  const directory = mkdtempSync(join(tmpdir(), 'ordinal-bench-notes-'));
  const [notes, backups] = ['notes', 'backups'].map((name) => join(directory, name));
  mkdirSync(notes);
  let moments;
  await withServer((from) =>
    withServer(async (to) => {
      await install(from.client, notes);
      await move({ from, to }, { notes, backups });
      moments = await Promise.all(['web', 'db-0'].map((pod) => noted(notes, pod, 3)));
    }),
  );
  rmSync(directory, { recursive: true });
  return (
    (Math.max(...moments.map((all) => all[2])) - Math.min(...moments.map((all) => all[1]))) / 1000
  );
}

const before = await downtimeOf(withBackup);
const now = await downtimeOf((servers) =>
  run([...moveWords('release/shop', servers), '--at-once']),
);
row('an application with 1 GiB down with a backup and a restore', `${before.toFixed(1)} s`);
row(
  'down in a move of its release',
  `${now.toFixed(1)} s, ${(now / before).toFixed(2)} times that`,
);
process.exit(now / before > RATIO_MAX ? 1 : 0);
