// The lesson promises that nothing can break. After each action of the dashboard, and after changes
// in a terminal, the next experiment must have its usual result.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import WebSocket from 'ws';
import { startPage, type StartedPage } from '../../../bench/support/open-page.mjs';
import { BREAKAGES, breakageNames } from '../../../src/core/api/ordinal/breakage.ts';
import type { ActionType, DashboardAction } from '../../../src/tools/dashboard/action-protocol.ts';
import type { ProcessMessage, Topics } from '../../../src/tools/dashboard/protocol.ts';
import { MANIFESTS } from '../../../src/tools/lesson/manifests.ts';
import { noKubectl } from '../support/kubectl.ts';
import { describeUnless, noPods } from '../support/server.ts';

let ui: StartedPage;
let socket: WebSocket;
let lastId = 0;
let backups = '';

type Data<Name extends keyof Topics> = Topics[Name]['data'];

/** Resolves with the first data that passes the test, or else with the last when the topic ends. */
function ask<Name extends keyof Topics>(
  open: Name,
  params: Topics[Name]['params'],
  isEnough: (data: Data<Name>) => boolean = () => false,
): Promise<Data<Name>> {
  const id = ++lastId;
  let last: Data<Name>;
  return new Promise((resolve, reject) => {
    const listen = (bytes: Buffer) => {
      const message = JSON.parse(bytes.toString()) as ProcessMessage;
      if (message.id !== id) return;
      if ('data' in message && !isEnough((last = message.data as Data<Name>))) return;
      socket.off('message', listen).send(JSON.stringify({ id, close: true }));
      if ('end' in message && message.error !== undefined)
        reject(new Error(`${message.error} ${JSON.stringify(last)}`));
      else resolve(last);
    };
    socket.on('message', listen).send(JSON.stringify({ id, open, params }));
  });
}

const ref = (kind: string, name: string) => ({
  kind,
  name,
  namespace: kind === 'Node' ? '' : 'default',
});
const SET = ref('StatefulSet', 'db');
const TARGETS = {
  Pod: ref('Pod', 'db-1'),
  PersistentVolumeClaim: ref('PersistentVolumeClaim', 'data-db-2'),
  Node: ref('Node', 'ordinal-0'),
};

/** Confirms whatever the dialog asks. The dashboard's cache may lag, so the preview is repeated. */
async function press(
  type: ActionType,
  target: DashboardAction['target'],
  more: Partial<DashboardAction> = {},
) {
  const action = { type, target, ...more };
  const look = async () => {
    const preview = await ask('preview', action);
    expect(preview.refusal).toBeUndefined();
    return preview;
  };
  const { losses, doubts = [] } = await vi.waitFor(look, { timeout: 240_000, interval: 200 });
  const last = await ask('run', { ...action, confirmed: [...losses, ...doubts] });
  if (typeof last !== 'object' || !('job' in last)) return undefined;
  const jobs = await ask('jobs', {}, (all) =>
    all.some(({ id, state }) => id === last.job && state !== 'running'),
  );
  const job = jobs.find(({ id }) => id === last.job);
  expect(job?.state, job?.output).toBe('succeeded');
  return last.job;
}

async function edit(...changes: readonly [RegExp, string][]): Promise<void> {
  const other = await ask('yaml', { ...SET, asManifest: false });
  const value = changes.reduce((text, [from, to]) => {
    expect(text).toMatch(from);
    return text.replace(from, to);
  }, other);
  await press('edit', SET, { value, other });
}

async function inTerminal(command: string): Promise<string> {
  const { entrance } = await ask('lesson', {});
  return (await promisify(execFile)('sh', ['-c', `${entrance} && ${command}`])).stdout;
}

/** Some kernels expand a file system only when it is mounted again. */
async function restartIfNeeded(pod: string): Promise<void> {
  const path = '{.status.capacity.storage} {.status.conditions[*].type}';
  const state = () => inTerminal(`kubectl get pvc/data-${pod} -o 'jsonpath=${path}'`);
  await expect.poll(state, { timeout: 120_000 }).toMatch(/64Mi $|Pending$/);
  if ((await state()).endsWith('Pending')) await inTerminal(`kubectl delete pod/${pod}`);
}

/** It writes to a volume, scales down and up, and needs all three members and their PVCs. */
async function expectUsualResult(id = 'volume-waits'): Promise<void> {
  await ask('experiment', { id, guess: 0 });
  const { byId } = await ask('attempts', {}, () => true);
  expect(byId[id]?.error).toBeUndefined();
  expect(byId[id]?.findings?.filter(({ holds }) => !holds)).toEqual([]);
}

/** Beside an empty volume, a restore searches the container, which has this machine's files. */
async function backUp(): Promise<void> {
  await inTerminal(
    'kubectl exec db-0 -- touch /data/mine && kubectl exec db-1 -- touch /data/mine',
  );
  await press('backup', SET, { value: backups });
}

const snapshot = () => press('snapshot', TARGETS.PersistentVolumeClaim, { value: 'mine' });
const restart = () => press('restart', SET, { value: '2026-01-01T00:00:00Z' });
const QUOTA =
  'apiVersion: v1\nkind: ResourceQuota\nmetadata: { name: none }\nspec: { hard: { pods: "0" } }\n';

/** The compiler demands a row for each new action. Reading logs changes nothing. */
const ACTIONS: Record<Exclude<ActionType, 'logs'>, Record<string, () => Promise<unknown>>> = {
  scale: {
    up: () => press('scale', SET, { value: '5' }),
    'to zero': () => press('scale', SET, { value: '0' }),
  },
  restart: { 'of the set': restart },
  undo: { 'of a restart': () => restart().then(() => press('undo', SET)) },
  replace: { 'of a pod': () => press('replace', TARGETS.Pod) },
  renew: { 'of a member': () => press('renew', TARGETS.Pod) },
  grow: {
    'of a PVC': () =>
      Promise.all([
        press('grow', TARGETS.PersistentVolumeClaim, { value: '64Mi' }),
        ...['db-0', 'db-1', 'db-2'].map(restartIfNeeded),
      ]),
  },
  snapshot: { 'of a PVC': snapshot },
  restoreSnapshot: {
    'as the PVC of a future member': () =>
      snapshot().then(() =>
        press('restoreSnapshot', ref('VolumeSnapshot', 'mine'), { value: 'data-db-3' }),
      ),
  },
  backup: { 'to a folder': backUp },
  restore: {
    'as a copy': () =>
      backUp().then(() => press('restore', SET, { value: backups, other: 'copy' })),
  },
  restoreInPlace: {
    'of the set': () => backUp().then(() => press('restoreInPlace', SET, { value: backups })),
  },
  restoreMissing: {
    async 'of the deleted set'() {
      await backUp();
      await inTerminal('kubectl delete statefulset/db && kubectl delete pvc --all');
      await press('restoreMissing', SET, { value: backups });
    },
  },
  undoRestore: {
    async 'in place'() {
      await backUp();
      const job = await press('restoreInPlace', SET, { value: backups });
      await press('undoRestore', SET, { value: String(job) });
    },
  },
  break: Object.fromEntries(
    breakageNames.map((value) => [
      value,
      () => press('break', TARGETS[BREAKAGES[value]], { value }),
    ]),
  ),
  mend: {
    'of a frozen pod': () =>
      press('break', TARGETS.Pod, { value: 'freeze' }).then(() => press('mend', TARGETS.Pod)),
  },
  discard: {
    'of a retained PVC': () =>
      press('scale', SET, { value: '2' }).then(() =>
        press('discard', TARGETS.PersistentVolumeClaim),
      ),
  },
  apply: {
    'of a quota without pods': () => press('apply', SET, { value: QUOTA }),
    'of another workload': () => press('apply', SET, { value: MANIFESTS['peers.yaml'] }),
  },
  edit: {
    'of the retention policy': () =>
      edit(
        [/whenScaled: Retain/, 'whenScaled: Delete'],
        [/whenDeleted: Retain/, 'whenDeleted: Delete'],
      ),
    'of the partition': () => edit([/partition: 0/, 'partition: 2']),
    'that adds a finalizer': () =>
      edit([/^metadata:\n/m, 'metadata:\n  finalizers: [example.com/keep]\n']),
    'that makes pods slow to stop': () =>
      edit(
        [/terminationGracePeriodSeconds: 2/, 'terminationGracePeriodSeconds: 900'],
        [/trap exit TERM/, 'trap true TERM; sleep 900'],
      ),
  },
  advice: {
    async 'to heal a frozen pod'() {
      await press('break', TARGETS.Pod, { value: 'freeze' });
      const commandsIn = (view: unknown) => /"([^"]* heal [^"]*)"/.exec(JSON.stringify(view))?.[1];
      const view = await ask('workload', SET, (now) => commandsIn(now) !== undefined);
      await press('advice', SET, { value: commandsIn(view)! });
    },
  },
  forward: { 'of a port': () => press('forward', TARGETS.Pod, { value: '80' }) },
  shell: {
    'that fills a volume': () =>
      inTerminal(`kubectl exec db-2 -- sh -c 'cat /dev/zero >/data/mine; true'`),
  },
};

const IN_TERMINAL = [
  'kubectl cordon ordinal-0',
  'kubectl taint node ordinal-0 mine=true:NoExecute',
  'kubectl annotate storageclass --all storageclass.kubernetes.io/is-default-class-',
  'kubectl delete service/db',
  'kubectl label namespace default pod-security.kubernetes.io/enforce=restricted',
];

describeUnless(noPods ?? noKubectl, 'the next experiment has its usual result', () => {
  beforeAll(async () => {
    ui = await startPage(['learn']);
    const { origin, host, pathname } = new URL(ui.link);
    const welcome = await fetch(ui.link, { redirect: 'manual' });
    const cookie = welcome.headers.get('set-cookie')?.split(';')[0] ?? '';
    socket = new WebSocket(`ws://${host}${pathname}socket`, { origin, headers: { cookie } });
    await once(socket, 'open');
    await expectUsualResult();
  });
  afterAll(async () => {
    socket.terminate();
    await ui.stop();
  });
  beforeEach(() => {
    backups = mkdtempSync(join(tmpdir(), 'ordinal-lesson-backups-'));
    return () => rmSync(backups, { recursive: true });
  });

  const rows = Object.entries(ACTIONS).flatMap(([type, ways]) =>
    Object.entries(ways).map(([way, act]) => [`${type} ${way}`, act] as const),
  );
  test.for(rows)('after the action %s', { timeout: 600_000 }, async ([, act]) => {
    await act();
    await expectUsualResult();
  });

  test("a learner's PersistentVolume keeps its files, and another namespace is removed", async () => {
    writeFileSync(join(backups, 'note'), 'mine');
    const volume = `{apiVersion: v1, kind: PersistentVolume, metadata: {name: mine}, spec: {
      storageClassName: local, capacity: {storage: 16Mi}, accessModes: [ReadWriteOnce],
      persistentVolumeReclaimPolicy: Recycle, hostPath: {path: ${backups}}}}`;
    await inTerminal(`kubectl create namespace copy && kubectl apply -n copy -f shop.yaml`);
    await inTerminal(`echo '---\n${volume}' | kubectl apply -f -`);
    await expectUsualResult();
    expect(readFileSync(join(backups, 'note'), 'utf8')).toBe('mine');
    await expect(inTerminal('kubectl get namespace/copy')).rejects.toThrow('NotFound');
    await expect(inTerminal('kubectl get pv/mine')).rejects.toThrow('NotFound');
  });

  test.for(IN_TERMINAL)('after %s', async (command) => {
    await inTerminal(command);
    await expectUsualResult();
  });
});
