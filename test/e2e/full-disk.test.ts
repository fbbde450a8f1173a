// A disk that is full ends no server: neither its own log, nor those of its pods, nor what it
// records. Only a pod that fills it is evicted. The store is in memory here; what it does on a full
// disk is tested in its room.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { kubectlPath, runCommand } from './kubectl.ts';
import { pod, shell } from './manifests.ts';
import { describeUnless, ordinalWords } from './server.ts';

const rootless = process.geteuid?.() === 0 ? [] : ['--user', '--map-root-user'];
/** Its own mounts; whatever runs in it ends with it. */
const SPACE = ['unshare', ...rootless, '--mount', '--pid', '--fork', '--kill-child'];
const [unshare, ...probe] = [...SPACE, '--mount-proc', 'mount', '-t', 'tmpfs', 'x', '/mnt'];
const refusal =
  spawnSync(unshare, probe).status === 0 ? undefined : 'mounting is not permitted here';
const missingKubectl = kubectlPath === undefined ? 'there is no kubectl in the PATH' : undefined;

/** $1 is a folder; then the words that `ordinal` stands for. What it prints is looked at. */
const SCRIPT = `
folder=$1; shift
disk=$folder/disk
mkdir $disk
mount -t tmpfs -o size=16m small $disk
options="--data-dir $disk/data"
"$@" up $options --detach --port 0 --runtime process --durability memory --log-level debug >&2
export KUBECONFIG=$disk/data/kubeconfig
kubectl apply -f $folder/pods.json >&2
kubectl wait --for=condition=Ready pod/talks pod/ends --timeout=60s >&2
before=$("$@" status $options --output json)
dd if=/dev/zero of=$disk/filling bs=4k 2>/dev/null || true
touch $folder/end
kubectl wait --for=jsonpath='{.status.phase}'=Failed pod/ends --timeout=60s
kubectl wait --for=condition=Ready pod/talks --timeout=5s
kubectl create configmap full
rm $disk/filling
kubectl apply -f $folder/later.json
kubectl wait --for=condition=Ready pod/later --timeout=60s
kubectl apply -f $folder/greedy.json
kubectl wait --for=jsonpath='{.status.reason}'=Evicted pod/greedy --timeout=60s
kubectl wait --for=condition=Ready pod/later --timeout=5s
[ "$("$@" status $options --output json | cut -d, -f1-4)" = "$(echo "$before" | cut -d, -f1-4)" ] &&
  echo the same server
"$@" down $options --now
`;

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'ordinal-full-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describeUnless(missingKubectl ?? refusal, 'a full disk', () => {
  test('ends neither the server nor its work', async () => {
    const talks = pod('talks', shell('while :; do echo a line; sleep 0.01; done'));
    const ends = pod('ends', shell(`until [ -e ${folder}/end ]; do sleep 0.1; done; exit 3`), {
      restartPolicy: 'Never',
    });
    const later = pod('later', shell('while :; do sleep 0.1; done'));
    const scratch = { volumeMounts: [{ name: 'scratch', mountPath: '/scratch' }] };
    const fill = 'cat /dev/zero >$ORDINAL_ROOT/scratch/big; while :; do sleep 0.1; done';
    const greedy = pod('greedy', shell(fill, scratch), {
      volumes: [{ name: 'scratch', emptyDir: {} }],
    });
    const list = { apiVersion: 'v1', kind: 'List', items: [talks, ends] };
    writeFileSync(join(folder, 'pods.json'), JSON.stringify(list));
    writeFileSync(join(folder, 'later.json'), JSON.stringify(later));
    writeFileSync(join(folder, 'greedy.json'), JSON.stringify(greedy));
    const command = [...SPACE, '--mount-proc', 'sh', '-ec', SCRIPT, 'sh', folder, ...ordinalWords];
    const { code, stdout, stderr } = await runCommand(command, { timeoutMs: 110_000 });
    expect({ code, stdout, stderr }).toMatchObject({
      code: 0,
      stdout: [
        'pod/ends condition met',
        'pod/talks condition met',
        'configmap/full created',
        'pod/later created',
        'pod/later condition met',
        'pod/greedy created',
        'pod/greedy condition met',
        'pod/later condition met',
        'the same server',
        'ordinal stopped',
        '',
      ].join('\n'),
    });
  });
});
