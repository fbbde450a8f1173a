// One short path through the features whose own test files take too long for `npm test`.
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { IDLE, shell, WAIT_FOR_TERM } from '../support/manifests.ts';
import { describeWithPods, makeDataDirectory, ordinal, TestServer } from '../support/server.ts';

const root = makeDataDirectory();
afterAll(() => rmSync(root, { recursive: true, force: true }));

function setOf(script: string) {
  const labels = { app: 'db' };
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const containers = [shell(script, { volumeMounts })];
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '20Mi' } } };
  const spec = {
    serviceName: 'db',
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { terminationGracePeriodSeconds: 2, containers } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  };
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec };
}

describeWithPods('the main paths', () => {
  test('a set that was deleted with its PVC comes back from a backup', async () => {
    const server = new TestServer('--detach');
    onTestFinished(() => server.dispose());
    await server.start();
    const place = join(root, 'backups');
    const run = (...words: string[]) => ordinal(words, { env: server.environment });
    const inPod = async (script: string) => {
      await server.kubectl('rollout', 'status', 'sts/db', '--timeout=60s');
      return await server.kubectl('exec', 'db-0', '--', 'sh', '-c', script);
    };
    await server.apply(setOf(WAIT_FOR_TERM));
    await inPod('echo row >/data/rows');
    expect(await run('backup', place, 'sts/db')).toMatchObject({ code: 0 });
    expect(readdirSync(place)).toHaveLength(1);
    await server.kubectl('delete', 'sts/db', 'pvc/data-db-0');
    expect(await run('restore', place, 'sts/db')).toMatchObject({ code: 0 });
    expect(await inPod('cat /data/rows')).toBe('row\n');
  });

  test('check fails with sigterm-ignored for a set whose pods do not stop on SIGTERM', async () => {
    const file = join(root, 'db.json');
    writeFileSync(file, JSON.stringify(setOf(`date >/data/rows; ${IDLE}`)));
    const words = ['check', '-f', file, '--only', 'restart', '--output', 'json'];
    const { code, stdout, stderr } = await ordinal(words, { timeoutMs: 110_000 });
    expect(code, stderr).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({
      scenarios: [{ name: 'restart', failures: [{ reason: 'sigterm-ignored' }] }],
    });
  });
});
