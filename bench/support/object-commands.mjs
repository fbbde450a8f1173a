// The cases of commands.mjs that read or change objects.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { openCluster } from '../../dist/index.js';
import { createPendingSet, createStorage } from './pending-set.mjs';
import { CONTROLLERS } from './played-cluster.mjs';
import { setOf } from './stateful-set.mjs';

const kubectl = (words) => ['kubectl', `kubectl ${words}`];
/** `plan` exits with 2 for a change, and `why` and `audit` with 1 or 2 for what they find. */
const FINDS = { codes: [0, 1, 2] };
const FIRST_PAGE = fileURLToPath(new URL('first-page.mjs', import.meta.url));

/** A set with one member and one PVC. The seed chooses its variables. */
export function generatedSet({ random }, name, { namespace = 'default', storage = '10Mi' } = {}) {
  const env = Array.from({ length: 1 + random(8) }, (_, at) => ({
    name: `SETTING_${at}`,
    value: random(1e9).toString(36),
  }));
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const main = { name: 'main', image: 'host', command: ['sleep', '1000000'], env, volumeMounts };
  const spec = { terminationGracePeriodSeconds: 1, containers: [main] };
  const set = setOf(name, spec, { storage, serviceName: undefined });
  return { ...set, metadata: { name, namespace } };
}

export function writeManifests({ cwd }, file, objects) {
  writeFileSync(join(cwd, file), objects.map((one) => `---\n${JSON.stringify(one)}\n`).join(''));
}

function library({ cwd, build }, file, call) {
  const source = `import * as ordinal from '${join(build.folder, 'dist/index.js')}';
    import { readFileSync } from 'node:fs';
    const cluster = ordinal.openCluster();
    const options = { clock: ordinal.systemClock, namespace: 'default' };
    const read = (file) => readFileSync(file, 'utf8').split('---').slice(1).map((text) => JSON.parse(text));
    await ${call};
    await cluster.client.transport.close();`;
  writeFileSync(join(cwd, file), source);
  return `node ${file}`;
}

async function small(stage) {
  stage.up('ordinal');
  writeManifests(stage, 'db.yaml', [generatedSet(stage, 'db')]);
  stage.run('ordinal apply -f db.yaml --wait');
  const alike = ['get namespaces', 'exec db-0 -- true', 'logs db-0', 'scale sts/db --replicas 1'];
  for (const words of [...alike, 'rollout status sts/db', 'rollout history sts/db'])
    await stage.time(words, `ordinal ${words}`, { repeats: 20, peer: kubectl(words) });
  for (const words of ['--version', 'status', 'ls', 'df', 'why sts/db', 'image ls'])
    await stage.time(words, `ordinal ${words}`, { repeats: 10 });
  await stage.time('Node.js alone', 'node -e 0', { repeats: 20, peer: kubectl('get namespaces') });
}

async function sets(stage) {
  const { time, size } = stage;
  stage.up('ordinal', '--nodes=0');
  const all = Array.from({ length: 20 * size }, (_, at) => generatedSet(stage, `set-${at}`));
  const changed = structuredClone(all);
  for (const set of changed) set.spec.template.spec.containers[0].command[1] = '2000000';
  writeManifests(stage, 'sets.yaml', all);
  writeManifests(stage, 'changed.yaml', changed);
  await time('lint', 'ordinal lint -f changed.yaml', FINDS);
  await time('apply, new', 'ordinal apply -f sets.yaml', { changes: true });
  await time('apply, unchanged', 'ordinal apply -f sets.yaml', {
    peer: kubectl('apply -f sets.yaml'),
  });
  await time('plan, all changed', 'ordinal plan -f changed.yaml', {
    ...FINDS,
    peer: kubectl('apply --dry-run=server -f changed.yaml'),
  });
  await time('get -o yaml', 'ordinal get sts -o yaml', { peer: kubectl('get sts -o yaml') });
  await time('why -A', 'ordinal why -A', FINDS);
  await time('audit', 'ordinal audit', FINDS);
  const forecast = "ordinal.forecast(cluster.client, read('changed.yaml'), options)";
  await time('forecast()', library(stage, 'forecast.mjs', forecast));
  const why = 'ordinal.why(cluster.client, { ...options, withOthers: true })';
  await time('why()', library(stage, 'why.mjs', why));
  await time('ui, first page', `node ${FIRST_PAGE} set-0`);
  await time('backup -A', 'ordinal backup backups -A', { changes: true });
  await time('backup()', library(stage, 'backup.mjs', "ordinal.backup(cluster, { to: 'other' })"));
  await time('restore -A --dry-run', 'ordinal restore backups -A --dry-run');
  await time(
    'restore()',
    library(stage, 'restore.mjs', "ordinal.restore(cluster, { from: 'backups' })"),
  );
  await time('apply, all changed', 'ordinal apply -f changed.yaml', { changes: true });
  await time('rollout undo', 'ordinal rollout undo sts/set-1');
  await time('adopt', 'ordinal adopt sts/set-2');
  await time('delete -f', 'ordinal delete -f changed.yaml --ignore-not-found');
}

async function namespaces(stage) {
  const { time, size } = stage;
  stage.up('ordinal', '--nodes=0');
  const objects = Array.from({ length: 50 * size }, (_, at) => `team-${at}`).flatMap((name) => [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
    generatedSet(stage, 'db', { namespace: name }),
  ]);
  writeManifests(stage, 'all.yaml', objects);
  await time('apply, new', 'ordinal apply -f all.yaml', { changes: true });
  await time('plan, unchanged', 'ordinal plan -f all.yaml', FINDS);
  await time('get pods -A', 'ordinal get pods -A', { peer: kubectl('get pods -A') });
  await time('why of one set', 'ordinal why sts/db -n team-1', FINDS);
  await time('why -A', 'ordinal why -A', FINDS);
  await time('audit', 'ordinal audit', FINDS);
  await time('df -A', 'ordinal df -A');
  await time('scale', 'ordinal scale sts/db -n team-1 --replicas 2');
  await time('backup -A', 'ordinal backup backups -A', { changes: true });
  await time('restore -A --dry-run', 'ordinal restore backups -A --dry-run');
  await time('delete of one set', 'ordinal delete sts/db -n team-2');
}

async function expand(stage) {
  if (!/^ +expand /m.test(stage.run('ordinal --help'))) return;
  const kubeconfig = stage.up('ordinal', '--nodes=0', `--controllers=${CONTROLLERS}`);
  const { client } = openCluster({ kubeconfig });
  await createStorage(client);
  await createPendingSet(client, 'db', 30 * stage.size);
  await client.transport.close();
  await stage.time('expand --dry-run', 'ordinal expand sts/db 64Mi --dry-run');
  await stage.time('expand', 'ordinal expand sts/db 64Mi');
}

export const OBJECT_GROUPS = {
  small: { title: 'One running set', run: small, isFixed: true },
  sets: { title: '20 sets in one namespace, and 200; their pods are pending', run: sets },
  namespaces: { title: '50 namespaces with one such set each, and 500', run: namespaces },
  expand: { title: 'A set of 30 members, and of 300; their pods are pending', run: expand },
};
