// Pastes the commands of errors into a shell that has no kubectl, and whose current context is a
// decoy. test/scenarios/advice does that with kubectl and real pods.
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { ordinalSets } from '../../../src/core/api/ordinal/any-set.ts';
import { useCluster } from '../../controllers/control-plane.ts';
import { withDecoy } from '../../support/decoy.ts';
import { runCommand } from '../support/kubectl.ts';
import { ordinal } from '../support/server.ts';

const cluster = useCluster({});
const directory = mkdtempSync(join(tmpdir(), 'ordinal-advice-'));
symlinkSync(process.execPath, join(directory, 'node'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const followError = (...args: string[]) =>
  withDecoy({ kubeconfig: cluster.kubeconfig, directory }, async (decoy) => {
    const shell = { cwd: directory, env: { ...decoy.env, PATH: directory, INIT_CWD: directory } };
    const { stderr } = await ordinal([...args, ...decoy.options], shell);
    const [, line = 'false'] = /`(.+?)`/.exec(stderr) ?? [];
    const pasted = await runCommand(['/bin/sh', '-c', line], shell);
    expect(pasted.code, stderr + pasted.stderr).toBe(0);
    return pasted.stdout;
  });

test('the command of a refusal changes the chosen cluster and namespace', async () => {
  const metadata = { namespace: await cluster.namespace('shop'), name: 'db' };
  const labels = { app: 'db' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'db' }] } };
  const spec = { replicas: 0, paused: true, selector: { matchLabels: labels }, template };
  await cluster.create(ordinalSets, { metadata, spec });
  await followError('rollout', 'restart', 'oset/db', '-n', metadata.namespace);
  expect((await cluster.get(ordinalSets, metadata))?.spec?.paused).toBeFalsy();
});

test('advice for kubectl works without it', async () => {
  expect(await followError('why', '-n', 'misspelt')).toContain('kube-system');
});
