// Moves a Helm release with two sets and other workloads there and back, with Helm 3 and 4.
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, type TestContext } from 'vitest';
import { skipWithout } from '../../../src/cluster/node/runtime/needs-tools.fixture.ts';
import { runCommand } from '../support/kubectl.ts';
import { shell } from '../support/manifests.ts';
import { describeWithPods, ordinalWords, TestServer } from '../support/server.ts';

const storage = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '50Mi' } } };
const main = shell('trap "exit 0" TERM; while :; do sleep 0.2; done', {
  envFrom: [{ configMapRef: { name: 'settings' } }],
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
});

function workload(kind: string, name: string, spec: object, volumes?: object[]) {
  const labels = { app: name };
  const versioned = { ...labels, ...(volumes && { release: 'v{{ .Values.release }}' }) };
  const template = { metadata: { labels: versioned }, spec: { containers: [main], volumes } };
  const all = { selector: { matchLabels: labels }, template, ...spec };
  return { apiVersion: 'apps/v1', kind, metadata: { name }, spec: all };
}

const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: storage }];
const job = { template: { spec: { restartPolicy: 'Never', containers: [shell('true')] } } };
const OBJECTS = [
  {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'settings' },
    data: { LIMIT: '{{ .Values.limit }}' },
  },
  { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'uploads' }, spec: storage },
  workload('StatefulSet', 'primary', { replicas: 1, volumeClaimTemplates }),
  workload('StatefulSet', 'replica', { replicas: 1, volumeClaimTemplates }),
  workload('Deployment', 'web', { replicas: 'WEB' }, [
    { name: 'data', persistentVolumeClaim: { claimName: 'uploads' } },
  ]),
  { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'spare' }, spec: storage },
  {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'report' },
    spec: { schedule: '@yearly', jobTemplate: { spec: job } },
  },
];

/** Returns a shell that has the chart, and the contexts `old` and `next`. */
async function prepare(context: TestContext, helm: string) {
  skipWithout(context, [helm, 'kubectl']);
  const cwd = mkdtempSync(join(tmpdir(), 'ordinal-release-'));
  mkdirSync(join(cwd, 'chart/templates'), { recursive: true });
  const text = OBJECTS.map((object) => JSON.stringify(object)).join('\n---\n');
  writeFileSync(join(cwd, 'chart/templates/all.yaml'), text.replace('"WEB"', '{{ .Values.web }} '));
  writeFileSync(join(cwd, 'chart/Chart.yaml'), '{apiVersion: v2, name: shop, version: 1.0.0}');
  writeFileSync(join(cwd, 'chart/values.yaml'), '{limit: 100, web: 1, release: 1}');
  const servers = ['old', 'next'].map((name) => new TestServer('--detach', '--name', name));
  context.onTestFinished(async () => {
    await Promise.all(servers.map((one) => one.dispose()));
  });
  await Promise.all(servers.map((server) => server.start()));
  const files = servers.map(({ ready }, at) => {
    const file = join(cwd, `kubeconfig-${at}`);
    writeFileSync(file, readFileSync(ready.kubeconfig));
    return file;
  });
  const env = { ...servers[0]!.environment, KUBECONFIG: files.join(':') };
  const programs = `helm() { command ${helm} "$@"; }; ordinal() { ${ordinalWords.join(' ')} "$@"; }; npx() { shift; ordinal "$@"; }`;
  const attempt = (script: string) =>
    runCommand(['bash', '-eo', 'pipefail', '-c', `${programs}\n${script}`], {
      cwd,
      env,
      timeoutMs: 300_000,
    });
  const run = async (script: string) => {
    const { code, stdout, stderr } = await attempt(script);
    expect(code, `${script}\n${stdout}${stderr}`).toBe(0);
    return stdout;
  };
  return { attempt, run };
}

const commandsIn = (text: string) =>
  (text.match(/^ +(kubectl|helm|\S*ordinal\S*|node|npx) .*$/gm) ?? []).join('\n');

describeWithPods('ordinal move release/NAME', () => {
  test.for(['helm', 'helm3'])(
    'brings the whole application there and back, and %s upgrades it in both places',
    { timeout: 900_000 },
    async (helm, context) => {
      const { attempt, run } = await prepare(context, helm);
      const inEach = (cluster: string, command: string) =>
        run(
          `for one in primary-0 replica-0 deploy/web; do kubectl --context ${cluster} exec $one -- ${command}; done`,
        );
      const others = (cluster: string) =>
        run(
          `kubectl --context ${cluster} get deploy/web cronjob/report -o jsonpath='{.items[0].spec.replicas} {.items[1].spec.suspend}'`,
        );
      const move = 'ordinal move release/shop --to next --at-once';
      const expectAt = async (to: string, from: string, result: string) => {
        expect(result).toContain(
          `deployment/web, cronjob/report, pvc/spare, primary, replica run at ${to}`,
        );
        expect([await others(from), await others(to)]).toEqual(['0 true', '1 false']);
      };

      await run(
        'helm install shop chart && kubectl rollout status deploy/web sts/primary sts/replica',
      );
      await inEach('old', 'touch /data/first');
      await expectAt('next', 'old', await run(move));
      expect((await attempt('kubectl rollout undo deploy/web')).stderr).toMatch(
        /no rollout history|no last revision/,
      );
      await run('helm upgrade shop chart --kube-context next --set limit=200,release=2');
      await run('kubectl --context next rollout status deploy/web');
      await inEach('next', 'mv /data/first /data/second');
      const { stderr } = await attempt(`${move} --back`);
      expect(stderr).toMatch(/ConfigMap settings differs/);
      await run(commandsIn(stderr));
      await expectAt('old', 'next', await run(`${move} --back`));
      expect(await inEach('old', 'sh -c "ls /data | grep -v lost; printenv LIMIT"')).toBe(
        'second\n200\n'.repeat(3),
      );
      expect(
        await run('kubectl get deploy/web -o jsonpath={.spec.template.metadata.labels.release}'),
      ).toBe('v2');
      await run('helm upgrade shop chart --set limit=300,web=0');
      expect(await others('old')).toBe('0 false');
    },
  );

  test(
    'moves one Deployment, after the printed command has made room for its PVC',
    { timeout: 600_000 },
    async (context) => {
      const { attempt, run } = await prepare(context, 'helm');
      const files = (cluster: string) =>
        run(`kubectl --context ${cluster} exec deploy/web -- ls /data | grep -v lost`);
      for (const cluster of ['old', 'next']) {
        await run(
          `helm install shop chart --kube-context ${cluster} && kubectl --context ${cluster} rollout status deploy/web`,
        );
        await run(`kubectl --context ${cluster} exec deploy/web -- touch /data/of-${cluster}`);
      }
      const move = 'ordinal move deploy/web --to next --at-once';
      for (const refusal of [
        /next already runs deployment\/web/,
        /ordinal.* reassign pvc\/uploads/,
      ]) {
        const { stderr } = await attempt(move);
        expect(stderr).toMatch(refusal);
        await run(`${commandsIn(stderr)}\nkubectl --context next wait pod -l app=web --for=delete`);
      }
      expect(await run(move)).toContain('deployment/web runs at next');
      expect(await files('next')).toBe('of-old\n');
      expect((await attempt('ordinal backup backups deploy/web')).stderr).toContain(
        'ORD_BACKUP_MOVED',
      );
      await run('kubectl --context next exec deploy/web -- touch /data/later');
      await run(`${move} --back`);
      expect(await files('old')).toBe('later\nof-old\n');
    },
  );
});
