// A full disk does not stop a running server, whether its log, its pods' logs or its records fill
// it. Only a pod that fills it is evicted. That server's store is in memory; src/cluster/storage
// tests the store on a full disk.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { noKubectl, runCommand } from '../support/kubectl.ts';
import { IDLE, pod, shell } from '../support/manifests.ts';
import { describeUnless, ordinalWords } from '../support/server.ts';

const rootless = process.geteuid?.() === 0 ? [] : ['--user', '--map-root-user'];
/** Its own mounts; whatever runs in it ends with it. */
const SPACE = ['unshare', ...rootless, '--mount', '--pid', '--fork', '--kill-child'];
const [unshare, ...probe] = [...SPACE, '--mount-proc', 'mount', '-t', 'tmpfs', 'x', '/mnt'];
const refusal =
  spawnSync(unshare, probe).status === 0 ? undefined : 'mounting is not permitted here';

/** $1 is a folder, and the other arguments run `ordinal`. The test checks the output. */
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
(while :; do cat /dev/zero >>$disk/filling 2>/dev/null || sleep 0.01; done) &
"$@" down $options --now
`;

/** The keys fit on this disk, but the store does not. */
const START_SCRIPT = `
disk=$1/tiny; shift
mkdir $disk
mount -t tmpfs -o size=200k tiny $disk
"$@" up --data-dir $disk/data --detach --port 0 --runtime process
`;

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'ordinal-full-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describeUnless(noKubectl ?? refusal, 'a full disk', () => {
  test('fails `up --detach` if the default objects cannot be stored', async () => {
    const script = ['sh', '-ec', START_SCRIPT, 'sh', folder, ...ordinalWords];
    const { code, stdout, stderr } = await runCommand([...SPACE, '--mount-proc', ...script], {});
    expect({ code, stdout }).toEqual({ code: 1, stdout: '' });
    expect(stderr).toContain('ENOSPC');
  });

  test('stops neither the server nor its controllers', async () => {
    const talks = pod('talks', shell('while :; do echo a line; sleep 0.01; done'));
    const ends = pod('ends', shell(`until [ -e ${folder}/end ]; do sleep 0.1; done; exit 3`), {
      restartPolicy: 'Never',
    });
    const later = pod('later', shell(IDLE));
    const scratch = { volumeMounts: [{ name: 'scratch', mountPath: '/scratch' }] };
    const fill = `cat /dev/zero >$ORDINAL_ROOT/scratch/big; ${IDLE}`;
    const greedy = pod('greedy', shell(fill, scratch), {
      volumes: [{ name: 'scratch', emptyDir: {} }],
    });
    const list = { apiVersion: 'v1', kind: 'List', items: [talks, ends] };
    writeFileSync(join(folder, 'pods.json'), JSON.stringify(list));
    writeFileSync(join(folder, 'later.json'), JSON.stringify(later));
    writeFileSync(join(folder, 'greedy.json'), JSON.stringify(greedy));
    const command = [...SPACE, '--mount-proc', 'sh', '-ec', SCRIPT, 'sh', folder, ...ordinalWords];
    const { code, stdout, stderr } = await runCommand(command, { timeoutMs: 110_000 });
    expect({ code, stdout }, stderr).toEqual({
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
