// `ordinal plan --release` agrees with the real Helm 4, which applies a release on the server.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test, type TestContext } from 'vitest';
import { startControlPlane } from '../../../src/testing.ts';
import { createChartFixture } from '../../../src/tools/lint/render/charts.fixture.ts';
import { runCommand } from '../support/kubectl.ts';
import { ordinal } from '../support/server.ts';

const TEMPLATE = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  {{- with .Values.replicas }}
  replicas: {{ . }}
  {{- end }}
  serviceName: {{ .Values.service | default "db" }}
  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      initContainers:
      containers:
        - name: db
          image: {{ .Values.image | default "postgres:17" }}
          env: [{name: LEVEL, value: a}, {name: {{ .Values.variable | default "OTHER" }}, value: b}]
          envFrom: [{configMapRef: {name: settings, optional: {{ not .Values.needsSettings }} }}]
          volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
{{- if .Values.hook }}
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate, annotations: {helm.sh/hook: pre-upgrade}}
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{name: a, image: a, ports: [{containerPort: 1}, {containerPort: 1}]}]
{{- end }}
`;

async function installed(context: TestContext, ...values: string[]) {
  const { chart, write, tools, root } = createChartFixture(context);
  const path = chart('db', TEMPLATE);
  const plane = await startControlPlane();
  context.onTestFinished(() => plane.stop());
  const env = { HOME: tools.environment.HOME, KUBECONFIG: write('kubeconfig', plane.kubeconfig) };
  const run = (...args: string[]) => ordinal(args, { env, cwd: root });
  const helm = (...args: string[]) => runCommand(['helm', ...args], { env, cwd: root });
  if (!(await helm('version', '--short')).stdout.startsWith('v4')) context.skip('it needs Helm 4');
  expect(await helm('install', 'db', path, ...values)).toMatchObject({ code: 0 });
  return {
    run,
    helm,
    /** Kills Helm while it waits for a pod, which no node runs. */
    killed: async (...args: string[]) => {
      const words = ['upgrade', '--install', 'db', path, '--wait', '--set=image=redis:7', ...args];
      const child = spawn('helm', words, { env: { ...process.env, ...env }, stdio: 'ignore' });
      const sets = async () => (await run('get', 'sts', '-o=yaml', ...args)).stdout;
      await expect.poll(sets, { timeout: 60_000 }).toContain('redis:7');
      child.kill('SIGKILL');
      await once(child, 'exit');
    },
    plan: (...args: string[]) => run('plan', '--release', 'db', '--chart', path, ...args),
    upgrade: (...args: string[]) =>
      helm('upgrade', 'db', path, '--reset-then-reuse-values', ...args),
  };
}

test('what Helm rejects is reported, and nothing is deleted for it', async (context) => {
  const { plan, upgrade } = await installed(context);
  expect((await plan('--set=service=other')).stdout).toMatch(/delete statefulset/);
  for (const values of ['variable=LEVEL,service=other', 'hook=true,service=other']) {
    const { code, stdout } = await plan(`--set=${values}`);
    expect([code, stdout]).toEqual([1, expect.stringContaining('duplicate entries')]);
    expect(stdout).not.toMatch(/delete statefulset|meta\.helm\.sh/);
    expect((await upgrade(`--set=${values}`)).stderr).toContain('duplicate entries');
  }
});

test('replicas that another manager owns stay, and a missing ConfigMap is named', async (context) => {
  const { run, plan, upgrade } = await installed(context, '--set=replicas=1,needsSettings=true');
  expect(await run('scale', 'sts/db', '--replicas=3')).toMatchObject({ code: 0 });
  const { code, stdout } = await plan('--set=replicas=0');
  expect([code, stdout]).toEqual([0, expect.stringContaining('db in default is unchanged')]);
  expect(stdout).not.toMatch(/pvc-deleted|members-removed/);
  expect(stdout).toMatch(/ConfigMap settings does not exist/);
  expect(await upgrade('--set=replicas=0')).toMatchObject({ code: 0 });
  expect(JSON.parse((await run('get', 'sts/db', '-o=json')).stdout).spec.replicas).toBe(3);
});

test('a converted release is forecast with its conversion', async (context) => {
  const { run, helm, plan, upgrade } = await installed(context);
  expect((await run('adopt', 'sts/db')).stderr).toMatch(/ordinal\S* integration helm DIR`/);
  expect(await run('integration', 'helm', 'plugin')).toMatchObject({ code: 0 });
  expect(await helm('plugin', 'install', './plugin')).toMatchObject({ code: 0 });
  expect((await plan()).stdout).toMatch(
    /^ordinalset\/db in default (is unchanged|will be changed)/,
  );
  expect(await upgrade('--post-renderer', 'ordinal')).toMatchObject({ code: 0 });
  expect(await plan()).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('--post-renderer'),
  });
  const { stdout } = await plan('--set=image=postgres:17.1');
  expect(stdout).toMatch(/^ordinalset\/db in default will be changed/);
  expect(stdout).not.toMatch(/statefulset|adopt/);
});

test.for(['upgrade', 'install'])(
  'the advice for a pending %s lets Helm go on',
  async (operation, context) => {
    const { run, helm, killed, plan, upgrade } = await installed(context);
    const place = ['-n', operation === 'install' ? 'kube-public' : 'default'];
    const uid = async () =>
      JSON.parse((await run('get', 'sts/db', '-o=json', ...place)).stdout).metadata.uid;
    await killed(...place);
    const before = await uid();
    const { code, stderr } = await plan(...place);
    expect([code, stderr]).toEqual([1, expect.stringContaining(`pending-${operation} since`)]);
    const [, advice = ''] = /`helm (rollback [^`]+)`/.exec(stderr) ?? [];
    expect((await run('why', ...place)).stdout).toContain(`helm ${advice}`);
    expect(await helm(...advice.split(' '))).toMatchObject({ code: 0 });
    expect((await plan(...place)).code).not.toBe(1);
    expect(await upgrade(...place)).toMatchObject({ code: 0 });
    expect(await uid()).toBe(before);
  },
);
