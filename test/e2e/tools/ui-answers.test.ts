// The dashboard gives the answers of the commands, and does exactly what its dialogs name. It runs
// without kubectl here. The tests build on each other.
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { startBrowser, startPage, type StartedPage } from '../../../bench/support/open-page.mjs';
import { freePort } from '../../../src/core/base/free-port.fixture.ts';
import type { AuditReport } from '../../../src/tools/audit/report/report.ts';
import { noBrowser, PATIENCE, TestPage } from '../support/browser.ts';
import { describeUnless, noPods, ordinal, TestServer } from '../support/server.ts';

interface Shape {
  readonly kind?: string;
  readonly replicas?: number;
  readonly script?: string;
  readonly container?: object;
}

function setOf(name: string, shape: Shape = {}): string {
  const {
    kind = 'StatefulSet',
    replicas = 1,
    script = 'date >/data/started; exec sleep infinity',
  } = shape;
  const labels = { app: name };
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const main = { name: 'main', image: 'host', command: ['sh', '-c', script], volumeMounts };
  const storage = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '16Mi' } } };
  const spec = {
    replicas,
    podManagementPolicy: 'Parallel',
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: { terminationGracePeriodSeconds: 0, containers: [{ ...main, ...shape.container }] },
    },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: storage }],
  };
  const apiVersion = kind === 'OrdinalSet' ? 'apps.ordinal.dev/v1alpha1' : 'apps/v1';
  return JSON.stringify({ apiVersion, kind, metadata: { name }, spec }, null, 1);
}

const podOn = (claimName: string, restartPolicy: string) => `{restartPolicy: ${restartPolicy},
  containers: [{name: c, image: host, command: ['true'], volumeMounts: [{name: v, mountPath: /v}]}],
  volumes: [{name: v, persistentVolumeClaim: {claimName: ${claimName}}}]}`;

const VOLUME_USERS = [
  ...['nightly', 'wiki-uploads-2024', 'import'].flatMap((name) => [
    `{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: ${name}},
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi}}}}`,
    `{apiVersion: v1, kind: Pod, metadata: {name: fill-${name}}, spec: ${podOn(name, 'Never')}}`,
  ]),
  `{apiVersion: batch/v1, kind: CronJob, metadata: {name: nightly}, spec: {schedule: '@yearly',
    jobTemplate: {spec: {template: {spec: ${podOn('nightly', 'Never')}}}}}}`,
  `{apiVersion: apps/v1, kind: Deployment, metadata: {name: wiki}, spec: {replicas: 0,
    selector: {matchLabels: {app: wiki}},
    template: {metadata: {labels: {app: wiki}}, spec: ${podOn('wiki-uploads-2024', 'Always')}}}}`,
].join('\n---\n');

describeUnless(noPods ?? noBrowser, 'the dashboard and the commands', () => {
  const server = new TestServer();
  const silentBucket = createServer((socket) => socket.on('error', () => {}).resume());
  let folder: string;
  let ui: StartedPage;
  let browser: Browser;
  let at: TestPage;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ordinal-ui-'));
    await Promise.all([server.start(), once(silentBucket.listen(0, '127.0.0.1'), 'listening')]);
    await server.apply(setOf('web', { replicas: 3 }));
    const env = {
      ...server.environment,
      PATH: '',
      AWS_ENDPOINT_URL: `http://127.0.0.1:${(silentBucket.address() as AddressInfo).port}`,
      AWS_ACCESS_KEY_ID: 'test',
      AWS_SECRET_ACCESS_KEY: 'test',
    };
    const starting = startPage(['ui', '-n', 'default'], { env, cwd: folder });
    [ui, browser] = await Promise.all([starting, startBrowser()]);
    at = await TestPage.open(browser, ui.link);
    await ready('web');
  });

  afterEach(() => expect(at.faults).toEqual([]));

  afterAll(async () => {
    await browser?.close();
    await ui?.stop();
    silentBucket.close();
    await server.dispose();
    rmSync(folder, { recursive: true });
  });

  const ready = (name: string) => server.kubectl('rollout', 'status', `sts/${name}`);
  const dialog = () => at.page.getByRole('dialog');
  const printed = async (args: string[], stdin = '') =>
    (await ordinal(args, { env: server.environment, cwd: folder, stdin })).stdout;
  const claimsOfWeb = async () =>
    (await server.kubectl('get', 'pvc', '-l', 'app=web', '-o', 'name')).match(/\d+/g)?.join();
  const confirm = async (text: string) => {
    await dialog().getByLabel('to confirm').fill(text);
    await dialog().getByRole('button').last().click();
  };

  test('Apply deletes only the PVCs that its dialog has named, and the forecast follows the cluster', async () => {
    await at.go('plan');
    await at.plan(setOf('web', { replicas: 2 }));
    await at.sees(/data-web-2.*- 3 \+ 2/);
    await at.button('Apply').click();
    await at.sees('data-web-2', dialog());
    expect(await dialog().innerText()).not.toContain('--allow-data-loss');
    await server.kubectl('scale', 'sts/web', '--replicas=5');
    await ready('web');
    await confirm('lose data');
    await at.sees(/Nothing was changed, because data could be lost.*data-web-4/, dialog());
    expect(await claimsOfWeb()).toBe('0,1,2,3,4');
    await at.sees(
      /data-web-4.*- 5 \+ 2/,
      at.page.getByRole('region', { name: 'What would happen' }),
    );
    expect(await dialog().getByLabel('to confirm').inputValue()).toBe('');
    await at.page.setViewportSize({ width: 380, height: 500 });
    const { y = Infinity, height = 0 } = (await at.button('Cancel').boundingBox()) ?? {};
    expect(y + height).toBeLessThan(500);
    await dialog().evaluate((element) => element.scrollTo(0, 0));
    expect((await dialog().getByLabel('to confirm').boundingBox())?.y).toBeLessThan(y);
    await at.page.setViewportSize({ width: 1280, height: 900 });
    await confirm('lose data');
    await expect.poll(claimsOfWeb, PATIENCE).toBe('0,1');
  });

  test('the Plan page shows the findings of `ordinal plan`, and keeps its text', async () => {
    const manifest = setOf('pg', {
      replicas: 2,
      container: { image: 'postgres:17', command: undefined },
    });
    const json = await printed(['plan', '-f', '-', '-o', 'json'], manifest);
    const [{ findings }] = JSON.parse(json) as [{ findings: { rule: string; message: string }[] }];
    expect(findings.map(({ rule }) => rule)).toContain('data-not-on-pvc');
    await at.go('plan');
    await at.plan(manifest);
    await at.sees('will be created');
    await at.page.getByRole('link', { name: 'Nodes' }).click();
    await at.sees('pods of namespace default');
    await at.page.goBack();
    for (const { message, rule } of findings)
      await at.sees(`${message.slice(1).replaceAll('`', '')} [${rule}]`);
  });

  test('a wrong quantity and another namespace are refused, each time that a file is opened', async () => {
    const wrong = setOf('web', {
      replicas: 2,
      container: { resources: { limits: { memory: '2GB' } } },
    });
    const problem = /resources\.limits\S+memory\S* Invalid value: "2GB"/;
    expect(await printed(['plan', '-f', '-'], wrong)).toMatch(problem);
    const path = join(folder, 'web.yaml');
    for (const [text, refusal] of [
      [wrong, problem],
      [
        setOf('web').replace('"name": "web"', '$&, "namespace": "other"'),
        /namespace other, not in default/,
      ],
    ] as const) {
      writeFileSync(path, text);
      await at.page.getByLabel('Open files').setInputFiles(path);
      await at.sees(refusal);
      expect(await at.button('Apply').count()).toBe(0);
    }
  });

  test('Volumes and Audit agree with `ordinal audit`, and with its options file', async () => {
    await server.apply(`---\n${VOLUME_USERS}`);
    for (const name of ['nightly', 'wiki-uploads-2024', 'import'])
      await server.untilField(`pod/fill-${name}`, '{.status.phase}', { is: 'Succeeded' });
    writeFileSync(
      join(folder, '.ordinal.yaml'),
      'accept: [{rule: no-backup, object: sts/web, reason: a test}]',
    );
    const report = JSON.parse(
      await printed(['audit', '-n', 'default', '-o', 'json']),
    ) as AuditReport;
    const unused = report.findings.filter(({ rule }) => rule === 'pvc-unused');
    expect(unused.map(({ object }) => object.split('/')[1])).toEqual(['import']);
    await at.go('volumes');
    await at.sees(`Unused Volume Usage Age Size Actions import default ${unused[0]?.message}`);
    for (const { object, usedBy } of report.volumes.filter((row) => row.usedBy.length > 0))
      await at.sees(`${object.slice('pvc/'.length)} default used by ${usedBy.join(', ')}`);
    expect(await at.button('Delete').count()).toBe(1);
    await at.page.getByLabel('Search', { exact: true }).fill('wiki');
    await at.sees(/^1 volume unused, 16 Mi 1 in total/);
    const summary = (await printed(['audit', '-n', 'default'])).trim().split('\n').at(-1) ?? '';
    expect(summary).toContain('accepted');
    await at.go('audit');
    await at.sees(summary);
    await at.sees(/as it was at \d\d:\d\d:\d\d/);
    await at.page.getByLabel('Search', { exact: true }).fill('import');
    await at.sees(/^Warning default pvc\/import (?!.*pvc\/)/, at.page.locator('tbody'));
    await at.go('volumes');
    await at.act(at.button('Delete'), /ordinal\S* delete persistentvolumeclaim\/import/, {
      confirm: 'import',
    });
    expect(await server.field('pvc/import', '{.metadata.deletionTimestamp}')).not.toBe('');
  });

  test('the logs of a crash loop equal those of `ordinal logs`, and can be limited to a pod', async () => {
    const script = 'echo "$(hostname) run $(date +%s%N)"; exit 3';
    await server.apply(setOf('sick', { replicas: 2, script }));
    await at.go('StatefulSet/default/sick/logs');
    await at.mailbox('sick-1').getByRole('button').click();
    const shown = () => at.page.locator('.log > div > :last-child').allInnerTexts();
    const both = async (...flags: string[]) => ({
      command: (await printed(['logs', 'sick-1', ...flags])).trim(),
      page: await shown(),
    });
    await server.untilField('pod/sick-1', '{.status.containerStatuses[0].restartCount}', {
      is: /[2-9]/,
      seconds: 60,
    });
    await expect
      .poll(both, PATIENCE)
      .toSatisfy(({ command, page }: Awaited<ReturnType<typeof both>>) => page.at(-1) === command);
    const lines = await shown();
    expect(lines).toEqual([...new Set(lines)].filter((line) => line.startsWith('sick-1 ')));
    await at.page.getByLabel('Previous containers').check();
    await at.page.reload();
    await expect
      .poll(() => both('--previous'), PATIENCE)
      .toSatisfy(
        ({ command, page }: Awaited<ReturnType<typeof both>>) =>
          command !== '' && page.join() === command,
      );
    await server.kubectl('delete', 'sts/sick');
  });

  test('a shell stays in its pod, through a look at the logs and through a reload', async () => {
    const screen = at.page.locator('.xterm-rows');
    await at.go('StatefulSet/default/web');
    await at.mailbox('web-1').getByRole('button').click();
    await at.page.getByRole('link', { name: 'Open a shell' }).click();
    await at.sees(/[#$]\s*$/, screen);
    await at.page.keyboard.type('echo kept >/data/note; echo "$(hostname):$((6*7))"\n');
    await at.sees('web-1:42', screen);
    await at.mailbox('web-1').getByRole('button').click();
    for (const name of ['Logs', 'Shell'])
      await at.page.getByRole('link', { name, exact: true }).click();
    await at.sees('web-1:42', screen);
    await at.page.reload();
    await at.sees(/[#$]\s*$/, screen);
    await at.page.keyboard.type('echo "$(hostname):$((6*8))"\n');
    await at.sees('web-1:48', screen);
  });

  test('a rollback shows its template, warns of a broken one, and leaves no changes', async () => {
    const container = { readinessProbe: { exec: { command: ['true'] }, periodSeconds: 1 } };
    const good = setOf('kv', { kind: 'OrdinalSet', container });
    await server.apply(good);
    await at.go('OrdinalSet/default/kv');
    await at.sees('1 of 1 ready');
    await server.apply(
      setOf('kv', {
        kind: 'OrdinalSet',
        container: { readinessProbe: { tcpSocket: { port: 9 } } },
      }),
    );
    await at.sees(/revision #2/, at.mailbox('kv-0'));
    await at.act(at.button('Undo'), /rollout undo ordinalset\/kv -n default --to-revision=1/);
    await at.sees(/ready kv-0 revision #3/, at.mailbox('kv-0'));
    await at.button('Undo').click();
    await at.sees(
      /revision 2.*\+ tcpSocket.*No pod of revision 2 was seen to become ready/,
      dialog(),
    );
    await at.button('Cancel').click();
    await at.go('plan');
    await at.plan(good);
    await at.sees('is unchanged');
    expect(await printed(['apply', '-f', '-'], good)).toContain('unchanged');
  });

  test('a backup is listed, restored in place after its preview, and that is undone', async () => {
    const note = () => server.kubectl('exec', 'web-1', '--', 'cat', '/data/note');
    await at.go('StatefulSet/default/web/backups');
    await at.act(at.button('Back up'), / backup backups\//);
    await at.endsJob(/has succeeded/);
    await at.sees(/default\/web [\d.]+ Ki complete not verified/);
    await at.isAccessible();
    await at.fitsSmallWindow();
    await server.kubectl('exec', 'web-1', '--', 'sh', '-c', 'echo later >/data/note');
    await at.button('Restore in place').click();
    await at.sees(/overwrite PersistentVolumeClaim default\/data-web-1/, dialog());
    await at.isAccessible();
    await confirm('web');
    await at.sees('Restore of web in place', at.job);
    await at.page.reload();
    await at.button('Undo the restore').waitFor({ timeout: 2 * PATIENCE.timeout });
    expect(await note()).toBe('kept\n');
    await at.act(at.button('Undo the restore'), / restore .*--in-place/, { confirm: 'web' });
    await at.endsJob(/Restore of the replaced data of web has succeeded/);
    await at.endsJob(/in place has succeeded/);
    expect(await note()).toBe('later\n');
  }, 300_000);

  test('a set that is gone is restored from its page, and a copy needs a valid name', async () => {
    await server.kubectl('delete', 'sts/web', 'pvc/data-web-0', 'pvc/data-web-1');
    await at.sees('This workload does not exist');
    const row = at.page.getByRole('row').filter({ hasText: 'complete' });
    await at.sees('Restore Restore in place Restore as a copy', row);
    await at.button('Restore as a copy', row).click();
    await dialog().getByLabel('Name of the copy').fill('a.b');
    await at.sees('"a.b" is not a valid name', dialog());
    await at.button('Cancel').click();
    await at.act(at.button('Restore', row), / restore \S+ statefulset\/web /);
    await at.endsJob(/has succeeded/);
    await ready('web');
    expect(await server.kubectl('exec', 'web-1', '--', 'cat', '/data/note')).toBe('kept\n');
    await at.go('backups');
    await at.sees(/complete not verified Restore in place/);
  });

  test('a hanging backup survives a reload, and is cancelled', async () => {
    await at.go('StatefulSet/default/web');
    const asked = once(silentBucket, 'connection');
    await at.act(at.button('Back up'), /s3:\/\/bucket/, { Destination: 's3://bucket/web' });
    await asked;
    await at.page.reload();
    await at.sees('is running', at.job);
    await at.button('Cancel', at.job).click();
    await at.endsJob(/was cancelled/);
  });

  test('the page follows a cluster that returns on another port, and reports no crash', async () => {
    await server.down();
    await at.go('audit');
    await at.sees(/The cluster is unreachable.*ECONNREFUSED.*Audit.*ECONNREFUSED/);
    await server.start('--port', `${await freePort()}`);
    await at.sees(/^(?!.*ECONNREFUSED).*pvc\/data-web-0/);
    await at.go('StatefulSet/default/web/events');
    await at.sees(/(\d) of \1 ready/);
    expect(await at.page.locator('main').innerText()).not.toContain('crashed');
    await at.go('StatefulSet/other/web');
    await at.sees('shows only the namespace default');
    await ui.stop();
    await at.sees('Ordinal has stopped');
  });
});
