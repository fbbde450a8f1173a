// `ordinal move` between two real clusters: members that write all the time, and a command that is
// killed.
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { StatefulSet } from '../../../src/core/api/generated/types.ts';
import { dataOriginOf } from '../../../src/core/api/ordinal/data-origin.ts';
import { follow } from '../support/kubectl.ts';
import { shell } from '../support/manifests.ts';
import { describeWithPods, ordinal, ordinalWords, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

/** Counts on from where its volume is, and notes a start that no stop came before. */
const WRITER = `cd /data
[ -e odd ] || {
  mkdir odd; printf 'x' >"$(printf 'odd/a "name"\\n\\351')"; truncate -s 20M odd/sparse
  ln -s ../nowhere odd/symbolic; mkfifo odd/fifo; chmod 4751 odd/sparse; echo stopped >life
}
echo "started $COLOR" >>life
trap 'echo stopped >>life; echo "last $(wc -l <rows)" >>/log/lasts; exit 0' TERM
echo "first $(cat rows 2>/dev/null | wc -l)" >>/log/lasts
while :; do echo row >>rows; sleep 0.05; done`;

const claim = (name: string) => ({
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '100Mi' } } },
});
const labels = { app: 'web' };
const main = shell(WRITER, {
  envFrom: [{ configMapRef: { name: 'settings' } }],
  volumeMounts: ['data', 'log'].map((name) => ({ name, mountPath: `/${name}` })),
});
const items = [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { COLOR: 'blue' } },
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'nginx' },
    spec: { clusterIP: 'None', selector: labels },
  },
  {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'web' },
    spec: {
      serviceName: 'nginx',
      replicas: 2,
      selector: { matchLabels: labels },
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete', whenDeleted: 'Delete' },
      template: { metadata: { labels }, spec: { containers: [main] } },
      volumeClaimTemplates: ['data', 'log'].map(claim),
    },
  },
];

describeWithPods('ordinal move', () => {
  const [old, next] = ['old', 'next'].map((name) => new TestServer('--detach', '--name', name)) as [
    TestServer,
    TestServer,
  ];
  const wordsOf = (...more: string[]) => {
    const to = ['--to', 'next', '--other-kubeconfig', next.ready.kubeconfig];
    return ['move', 'sts/web', '-n', 'shop', ...to, ...more];
  };
  const move = (...more: string[]) =>
    ordinal(wordsOf(...more), { env: old.environment, timeoutMs: 240_000 });
  const shop = (server: TestServer, ...args: string[]) => server.kubectl('-n', 'shop', ...args);
  const inPod = (server: TestServer, pod: string, script: string) =>
    shop(server, 'exec', pod, '--', 'sh', '-c', script);
  const names = async (server: TestServer, kinds: string) =>
    (await shop(server, 'get', kinds, '-o', 'name')).trim().split('\n').filter(Boolean);
  const ODD = 'cd /data/odd; ls -ln --time-style=+%s --quoting-style=c | tail -n +2';

  beforeAll(async () => {
    await Promise.all([old.start(), next.start()]);
    await old.apply({ apiVersion: 'v1', kind: 'List', items }, '-n', 'shop');
    await shop(old, 'rollout', 'status', 'statefulset/web', '--timeout=100s');
  });
  afterAll(() => Promise.all([old.dispose(), next.dispose()]));

  test('--dry-run prints the steps, sizes and times, and changes nothing', async () => {
    const { stdout, stderr } = await move('--dry-run');
    expect(stderr).toBe('');
    expect(stdout).toMatch(
      /Service\/nginx, ConfigMap\/settings, ServiceExport\/nginx, StatefulSet\/web\n/,
    );
    expect(stdout).toMatch(
      /web-1 +data-web-1,log-web-1 +[\d.]+ .?B +\d+ s +\d+ s +copy, stop.*\nweb-0/,
    );
    expect(stdout).toContain('Warning: members will not find each other');
    expect(await next.kubectl('get', 'namespaces', '-o', 'name')).not.toContain('shop');
  });

  test('a killed move resumes, and --back returns the data that was written meanwhile', async () => {
    const odd = await inPod(old, 'web-1', `until [ -e /data/life ]; do sleep 0.1; done; ${ODD}`);
    const first = follow([...ordinalWords, ...wordsOf()], old.environment);
    const waiting = { seconds: 120, show: () => first.output() };
    await until('a member stops', () => first.output().includes('web-1: stops'), waiting);
    await first.stop();

    const moved = await move();
    expect(moved, moved.stderr).toMatchObject({ code: 0 });
    expect(moved.stdout).toContain('delete statefulset/web pvc/data-web-0 pvc/data-web-1 pvc/log');
    expect(moved.stdout).toContain('kubectl --context old -n shop delete');
    expect(await names(next, 'pods,jobs')).toEqual(['pod/web-0', 'pod/web-1']);
    expect(await names(old, 'pods,jobs')).toEqual([]);
    expect(await names(old, 'pvc')).toHaveLength(4);
    expect(await inPod(next, 'web-1', ODD)).toBe(odd);
    // Backups recognize the data by this.
    const arrived = JSON.parse(await shop(next, 'get', 'pvc/data-web-1', '-o', 'json')) as never;
    const oldUid = await old.field('pvc data-web-1', '{.metadata.uid}', '-n', 'shop');
    expect(dataOriginOf(arrived).claims).toContain(oldUid);
    const policy = '{.spec.persistentVolumeClaimRetentionPolicy.whenScaled}';
    expect(await next.field('sts web', policy, '-n', 'shop')).toBe('Delete');

    // The old manifest starts nothing at the source, and conflicts with nothing at the target.
    await old.apply({ apiVersion: 'v1', kind: 'List', items }, '-n', 'shop');
    await shop(old, 'wait', 'pod/web-2', '--for=create');
    const gate = '{.spec.schedulingGates[0].name}';
    expect(await old.field('pod web-2', gate, '-n', 'shop')).toBe('ordinal.dev/moved');
    const managers = await shop(next, 'get', 'sts/web', '-o', 'json', '--show-managed-fields');
    const { managedFields = [] } = (JSON.parse(managers) as StatefulSet).metadata;
    const ofReplicas = managedFields.filter(({ fieldsV1 }) =>
      JSON.stringify((fieldsV1 as Record<string, object>)['f:spec'] ?? {}).includes('f:replicas'),
    );
    expect(ofReplicas.map(({ manager }) => manager)).toEqual(['kubectl-client-side-apply']);

    await shop(next, 'patch', 'sts/web', '-p', '{"spec":{"revisionHistoryLimit":3}}');
    // The set gets a new UID. A mounted ext4 may be unable to grow, which does not matter here.
    const expansion = ['expand', 'sts/web', '120Mi', '--volume=log', '--timeout=5s', '-n', 'shop'];
    const expanded = await ordinal(expansion, { env: next.environment });
    expect(expanded.stdout, expanded.stderr).toContain('has 120Mi in its claim template');
    const back = await move('--back', '--at-once');
    expect(back, back.stderr).toMatchObject({ code: 0 });
    const inNext = `--kubeconfig ${next.ready.kubeconfig} --context next`;
    expect(back.stdout).toContain(`kubectl ${inNext} -n shop delete`);
    expect(await names(next, 'pods')).toEqual([]);
    expect(await old.field('sts web', '{.spec.revisionHistoryLimit}', '-n', 'shop')).toBe('3');
    const size = '{.spec.volumeClaimTemplates[1].spec.resources.requests.storage}';
    expect(await old.field('sts web', size, '-n', 'shop')).toBe('120Mi');
    for (const pod of ['web-0', 'web-1']) {
      const thrice = 'until [ $(grep -c first /log/lasts) = 3 ]; do sleep 0.1; done';
      const told = await inPod(old, pod, `${thrice}; cat /data/life /log/lasts`);
      // Each life begins with as many rows as the one before has ended with.
      expect(told).toMatch(
        /^(?:stopped\nstarted blue\n){3}first 0\nlast (\d+)\nfirst \1\nlast (\d+)\nfirst \2\n$/,
      );
    }
  }, 600_000);
});
