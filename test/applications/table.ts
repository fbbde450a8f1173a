// Takes applications through the commands, one after another, and judges their data after each.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { skipWithout } from '../../src/cluster/node/runtime/needs-tools.fixture.ts';
import { describeWithPods, TestServer } from '../e2e/support/server.ts';
import type { Application } from './applications.ts';
import { Installation } from './installation.ts';

type Column = (app: Installation) => Promise<void>;

interface Finding {
  readonly rule: string;
  readonly severity: string;
  readonly object: string;
}

async function errorsOfAudit(app: Installation): Promise<Finding[]> {
  const { stdout } = await app.attempt(app.home, ['ordinal', 'audit', '-o', 'json']);
  const { findings } = JSON.parse(stdout) as { findings: Finding[] };
  return findings.filter(({ severity }) => severity === 'error');
}

const moveOf = ({ application, release }: Installation) => [
  'ordinal',
  'move',
  release,
  '--to=next',
  ...(application.hasOnlyOneSet ? [] : ['--at-once']),
];

const COLUMNS: Readonly<Record<string, Column>> = {
  async 'helm install'(app) {
    await app.install();
    await app.add(app.home, 'one');
    await app.has(app.home, 'one');
  },
  async plan(app) {
    const upgrade = ['--release', app.application.name, '--chart', app.chart, '--set=title=new'];
    const { code, stdout, stderr } = await app.attempt(app.home, ['ordinal', 'plan', ...upgrade]);
    expect(code, stdout + stderr).toBe(2);
    expect(stdout).toMatch(/\bweb\b/);
  },
  async why(app) {
    await app.run(app.home, 'ordinal', 'why');
  },
  async audit(app) {
    const named = JSON.stringify(
      (await errorsOfAudit(app)).filter(({ rule }) => rule === 'no-backup'),
    );
    for (const claim of app.application.claims) expect(named).toContain(`/${claim}"`);
  },
  async backup(app) {
    await app.run(app.home, 'ordinal', 'backup', app.backups, app.release);
    await app.add(app.home, 'after-backup');
  },
  async 'backup verify'(app) {
    await app.run(app.home, 'ordinal', 'backup', 'verify', app.backups, app.release);
  },
  async 'a copy'(app) {
    const copy = { ...app.home, namespace: `${app.home.namespace}-copy` };
    const target = `--new-namespace=${copy.namespace}`;
    await app.run(app.home, 'ordinal', 'restore', app.backups, app.release, target);
    await app.hasTitle(copy, 'first');
    await app.has(copy, 'one');
    await app.add(copy, 'copied');
    await app.has(copy, 'one', 'copied');
    await app.has(app.home, 'one', 'after-backup');
    await app.run(copy, 'kubectl', 'delete', 'namespace', copy.namespace, '--wait=false');
  },
  async 'a restore in place'(app) {
    await app.run(app.home, 'ordinal', 'restore', app.backups, app.release, '--in-place');
    await app.has(app.home, 'one');
    await app.add(app.home, 'two');
    await app.has(app.home, 'one', 'two');
  },
  async move(app) {
    await app.run(app.home, ...moveOf(app));
    await app.isStopped(app.home);
    // What is left behind needs no backup.
    expect(await errorsOfAudit(app)).toEqual([]);
    await app.hasTitle(app.abroad, 'first');
    await app.add(app.abroad, 'three');
    await app.has(app.abroad, 'one', 'two', 'three');
  },
  async 'helm upgrade after the move'(app) {
    await app.upgrade(app.abroad, 'abroad');
    await app.has(app.abroad, 'one', 'two', 'three');
  },
  async 'move --back'(app) {
    await app.run(app.home, ...moveOf(app), '--back');
    await app.isStopped(app.abroad);
    await app.hasTitle(app.home, 'abroad');
    await app.add(app.home, 'four');
    await app.has(app.home, 'one', 'two', 'three', 'four');
  },
  async 'helm upgrade after the way back'(app) {
    await app.upgrade(app.home, 'back');
    await app.has(app.home, 'one', 'two', 'three', 'four');
  },
};

export function describeTable(applications: readonly Application[]): void {
  describeWithPods('an application', () => {
    const servers = ['old', 'next'].map(
      (name) => new TestServer('--detach', '--name', name, '--images', 'host'),
    );
    beforeAll(() => Promise.all(servers.map((server) => server.start())));
    afterAll(() => Promise.all(servers.map((server) => server.dispose())));

    describe.for(applications)('$name', (application) => {
      let hasFailed = false;
      test.for(Object.entries(COLUMNS))('%s', { timeout: 600_000 }, async ([, run], context) => {
        skipWithout(context, ['helm', 'kubectl', ...application.programs]);
        context.skip(hasFailed, 'an earlier step has failed');
        context.onTestFailed(() => void (hasFailed = true));
        const KUBECONFIG = servers.map(({ ready }) => ready.kubeconfig).join(':');
        await run(new Installation(application, { ...servers[0]!.environment, KUBECONFIG }));
      });
    });
  });
}
