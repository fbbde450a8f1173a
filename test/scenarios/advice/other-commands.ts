// The advice in the errors and warnings of the commands that change a cluster, and that for Helm.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { CONTROLLER_NAME } from '../../../src/operator/install/set-controller.ts';
import { runCommand } from '../../e2e/support/kubectl.ts';
import { outputOf } from '../cluster.ts';
import type { Scenario, Stage } from '../scenario.ts';
import { headlessService, sized } from '../test-set.ts';
import { STS, type Problem } from './situation.ts';
import { paste, quotedIn, runOrdinal, untilWhy } from './user.ts';

/** Runs a command that must be refused, and then the commands of the refusal. */
export async function followRefusal(stage: Stage, ...args: string[]): Promise<string> {
  const { code, stderr } = await runOrdinal(stage, ...args);
  expect(code, stderr).toBe(1);
  expect(stderr).toMatch(/^.* in context chosen /);
  expect(quotedIn(stderr), stderr).not.toEqual([]);
  return await paste(stage, quotedIn(stderr));
}

const restore: Scenario = {
  name: 'restore',
  async run(stage) {
    const { db, namespace, directory } = stage;
    const source = join(directory, 'SOURCE');
    await db.start(2, STS);
    await namespace.ordinal('backup', source, db.word, '--timeout=5m');
    const backedUp = db.copyIn(namespace);
    await db.writeData([0, 1]);
    await namespace.kubectl('scale', db.word, '--replicas=1');
    await db.running([0]);
    const { stderr } = await runOrdinal(
      stage,
      'restore',
      source,
      db.word,
      '--in-place',
      '--dry-run',
    );
    const printed = await paste(stage, quotedIn(/To restore all.*/.exec(stderr)![0]));
    await db.running([0, 1]);
    await backedUp.expectData([0, 1]);
    await paste(stage, [/To undo this restore, run:\n(.*)/.exec(printed)![1]!]);
    await db.running([0, 1]);
    await db.expectData([0, 1]);
  },
};

const reassign: Scenario & Pick<Problem, 'keeps'> = {
  name: 'reassign',
  // The set is scaled to zero, and gives its PVC away.
  keeps: [],
  async run(stage) {
    const { db, namespace } = stage;
    await db.start(1, STS);
    await db.apply({ spec: { replicas: 0 } });
    await db.running([]);
    const { spec: ofMember } = db.edit({}).spec.template;
    const spec = {
      restartPolicy: 'Never',
      containers: ofMember.containers.map((container) => ({ ...container, command: ['true'] })),
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }],
    };
    await namespace.apply([{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'done' }, spec }]);
    await namespace.until('it ends', () => namespace.pod('done')?.status?.phase === 'Succeeded');
    await followRefusal(stage, 'reassign', 'pvc/data-db-0', '--to', 'other');
    await namespace.ordinal('reassign', 'pvc/data-db-0', '--to', 'other');
  },
};

const rollout: Scenario = {
  name: 'rollout',
  async run(stage) {
    const { db, namespace } = stage;
    await db.start(1);
    await namespace.ordinal('rollout', 'pause', db.word);
    await followRefusal(stage, 'rollout', 'restart', db.word);
    await namespace.ordinal('rollout', 'restart', db.word, '--wait');
    await db.settled([0]);
  },
};

const adopt: Scenario = {
  name: 'adopt',
  async run(stage) {
    const { db, namespace } = stage;
    const finalizers = (list: string) =>
      namespace.kubectl(
        'patch',
        'oset/db',
        '--type=merge',
        `-p={"metadata":{"finalizers":${list}}}`,
      );
    await db.start(0);
    await finalizers('["example.com/hold"]');
    await namespace.kubectl('delete', 'oset/db', '--wait=false');
    await db.apply(STS);
    const shown = await followRefusal(stage, 'adopt', 'sts/db');
    await finalizers('null');
    expect(shown).toContain('example.com/hold');
  },
};

const ORDINAL = fileURLToPath(new URL('../../../bin/ordinal.js', import.meta.url));

/** Writes the user's CHART, with these objects. */
function saveChart({ directory }: Stage, objects: readonly object[]): void {
  const chart = join(directory, 'CHART');
  mkdirSync(join(chart, 'templates'), { recursive: true });
  writeFileSync(join(chart, 'Chart.yaml'), '{apiVersion: v2, name: shop, version: 1.0.0}');
  for (const [at, object] of objects.entries()) {
    writeFileSync(join(chart, 'templates', `${at}.yaml`), JSON.stringify(object, null, 1));
  }
}

async function deploy(stage: Stage, objects: readonly object[]): Promise<void> {
  const { cluster, namespace, directory: cwd } = stage;
  saveChart(stage, objects);
  const argv = ['helm', 'upgrade', '--install', 'shop', 'CHART', '-n', namespace.name];
  outputOf(argv, await runCommand(argv, { cwd, env: { KUBECONFIG: cluster.api.kubeconfig } }));
}

const uninstall: Scenario = {
  name: 'uninstall',
  needsHelm: true,
  withoutController: true,
  async run(stage) {
    const metadata = { name: CONTROLLER_NAME };
    await deploy(stage, [{ apiVersion: 'v1', kind: 'ServiceAccount', metadata }]);
    await followRefusal(stage, 'uninstall');
    expect(await stage.namespace.kubectl('get', 'serviceaccounts')).not.toContain(CONTROLLER_NAME);
  },
};

const helmRelease: Scenario = {
  name: 'helm-release',
  needsHelm: true,
  async run(stage) {
    const { db } = stage;
    const claims = { data: { storageClassName: 'typo' } };
    await deploy(stage, [
      db.edit({ ...STS, claims, spec: { replicas: 3 } }),
      headlessService('db'),
    ]);
    await untilWhy(stage, db.word, [
      'why reports the class of each member',
      ({ reasons }) => reasons.filter(({ reason }) => reason === 'NoSuchClass').length === 3,
    ]);
    const { stdout } = await runOrdinal(stage, 'why', db.word);
    expect(stdout.match(/--cascade=orphan/g), stdout).toHaveLength(1);
    saveChart(stage, [db.edit({ claims: { data: {} } })]);
    await paste(stage, stdout.match(/^ +(kubectl|helm) .*/gm) ?? []);
    await db.running([0, 1, 2]);
    // Helm 4 refuses this upgrade if kubectl has applied the set.
    await deploy(stage, [db.edit({ version: '2' })]);
  },
};

/** Compares the forecast with Helm's answer, after a PVC was expanded and a set was scaled. */
const helmConflicts = (program: 'helm' | 'helm3'): Scenario => ({
  name: `${program}-conflicts`,
  needsHelm: true,
  async run(stage) {
    const { cluster, db, namespace, directory: cwd } = stage;
    const env = { KUBECONFIG: cluster.api.kubeconfig };
    const run = (script: string) =>
      runCommand(['sh', '-c', `PATH=$PWD/bin:$PATH; ${script} -n ${namespace.name}`], { cwd, env });
    const save = (storage: string) => {
      const spec = { accessModes: ['ReadWriteOnce'], ...sized(storage) };
      const claim = {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'files' },
      };
      const volumes = [{ name: 'files', persistentVolumeClaim: { claimName: 'files' } }];
      const container = { volumeMounts: [{ name: 'files', mountPath: '/data' }] };
      const set = db.edit({
        ...STS,
        container,
        claims: {},
        pod: { volumes },
        spec: { replicas: 1 },
      });
      saveChart(stage, [set, headlessService('db'), { ...claim, spec }]);
    };
    const upgrade = async (conflict?: RegExp) => {
      const plan = await run(`node ${ORDINAL} plan --release shop --chart CHART`);
      const isRefused = conflict !== undefined && program === 'helm';
      expect(plan.code, plan.stdout + plan.stderr).toBe(2);
      expect(plan.stdout.includes('--force-conflicts'), plan.stdout).toBe(isRefused);
      expect((await run('helm upgrade shop CHART')).code !== 0).toBe(isRefused);
      if (!isRefused) return;
      expect(plan.stdout).toMatch(conflict);
      outputOf(['helm'], await run('helm upgrade shop CHART --force-conflicts'));
    };
    save('32Mi');
    const link = `mkdir bin; ln -s "$(command -v ${program})" bin/helm`;
    outputOf([link], await run(`${link}; bin/helm install shop CHART`));
    await db.running([0]);
    await db.writeData([0]);
    save('40Mi');
    await upgrade();
    await namespace.kubectl('patch', 'pvc/files', '-p', JSON.stringify({ spec: sized('48Mi') }));
    save('64Mi');
    await upgrade(/other managers own \.spec\.resources\.requests\.storage .*kubectl-patch/);
    await namespace.ordinal('scale', db.word, '--replicas=2');
    await upgrade(/other managers own \.spec\.replicas/);
    await db.running([0]);
    await db.expectData([0]);
    expect(namespace.claim('files')?.spec?.resources).toEqual(sized('64Mi').resources);
  },
});

const pausedRollout: Scenario = {
  name: 'status-of-paused-set',
  async run(stage) {
    const { db } = stage;
    await (await db.start(1)).apply({ version: '2', spec: { paused: true } });
    const { stderr } = await runOrdinal(stage, 'rollout', 'status', db.word, '--timeout=3s');
    expect(stderr).not.toContain('--timeout');
    await paste(stage, quotedIn(stderr));
    expect(await runOrdinal(stage, 'rollout', 'status', db.word)).toMatchObject({ code: 0 });
  },
};

export const otherCommands = [
  pausedRollout,
  restore,
  reassign,
  rollout,
  adopt,
  uninstall,
  helmRelease,
  helmConflicts('helm'),
  helmConflicts('helm3'),
];
