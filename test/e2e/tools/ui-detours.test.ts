// The dashboard beside its straight paths: outdated dialogs, searches, busy logs and interrupted
// jobs. The tests share one cluster and one page.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { startBrowser, startPage } from '../../../bench/support/open-page.mjs';
import { noBrowser, PATIENCE, TestPage } from '../support/browser.ts';
import { describeUnless, noPods, TestServer } from '../support/server.ts';

const IDLE = 'date >/data/started; echo started; exec sleep infinity';

function setOf(
  name: string,
  { replicas = 1, script = IDLE, env = [] as object[], pod = {} } = {},
): string {
  const labels = { app: name };
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const main = { name: 'main', image: 'host', command: ['sh', '-c', script], volumeMounts, env };
  const storage = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '16Mi' } } };
  const spec = {
    replicas,
    podManagementPolicy: 'Parallel',
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: { terminationGracePeriodSeconds: 0, containers: [main], ...pod },
    },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: storage }],
  };
  return JSON.stringify({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec });
}

describeUnless(noPods ?? noBrowser, 'the dashboard, beside the straight path', () => {
  const server = new TestServer();
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-ui-'));
  let stop: () => Promise<unknown>;
  let at: TestPage;

  beforeAll(async () => {
    await server.start();
    await server.apply(setOf('web', { replicas: 2 }));
    const starting = startPage(['ui'], { env: server.environment, cwd: folder });
    const [ui, browser] = await Promise.all([starting, startBrowser()]);
    stop = () => Promise.all([browser.close(), ui.stop()]);
    at = await TestPage.open(browser, ui.link);
    await ready('web');
  });
  afterEach(async () => {
    await at.page.keyboard.press('Escape');
    expect(at.faults).toEqual([]);
  });
  afterAll(async () => {
    await stop?.();
    await server.dispose();
    rmSync(folder, { recursive: true });
  });

  const ready = (name: string) => server.kubectl('rollout', 'status', `sts/${name}`);
  const dialog = () => at.page.getByRole('dialog');
  const log = () => at.page.getByRole('log', { name: 'Lines' });
  const run = () => dialog().getByRole('button').last().click();
  async function scaleBehindDialog(replicas: number) {
    await server.kubectl('scale', 'sts/web', `--replicas=${replicas}`);
    await at.sees(`${replicas} of ${replicas} ready`);
  }

  test('Scale runs no outdated preview, and forgets a refusal with its number', async () => {
    await at.go('StatefulSet/default/web');
    await at.button('Scale').click();
    const field = dialog().getByRole('textbox').first();
    await field.fill('4');
    await at.sees('The number of replicas is 2 now.', dialog());
    await scaleBehindDialog(3);
    await run();
    await at.sees(/is 3 now.*the preview was out of date/, dialog());
    await field.fill('3');
    await at.sees(/is 3 now\. .* scale .*--replicas=3/, dialog());
    await scaleBehindDialog(4);
    await run();
    await at.sees(/data could be lost.*data-web-3/, dialog());
    await field.fill('5');
    await at.sees(/--replicas=5/, dialog());
    expect(await dialog().innerText()).not.toContain('data-web-3');
    await at.button('Cancel').click();
    await scaleBehindDialog(2);
  });

  test('Undo shows only what has changed, and the log shows where a pod was replaced', async () => {
    await at.go('StatefulSet/default/web');
    await at.mailbox('web-1').getByRole('button').click();
    await at.sees(/^\S+ web-1 started$/, log());
    await server.apply(setOf('web', { replicas: 2, env: [{ name: 'A', value: 'b' }] }));
    await at.sees(/^\S+ web-1 started A new pod has replaced web-1\. \S+ web-1 started$/, log());
    await at.button('Undo').click();
    await at.sees('revision 1', dialog());
    const changed = (await dialog().innerText()).split('\n').filter((line) => /^[-+] /.test(line));
    expect(changed.join('').replaceAll(/\s+/g, ' ')).toBe('- env:- - name: A- value: b');
    await at.button('Cancel').click();
    await ready('web');
  });

  test('a value of the wrong type invents no changes', async () => {
    await at.go('plan');
    await at.plan(setOf('web', { replicas: 2, env: [{ name: 'A', value: 5 }] }));
    const forecast = at.page.getByRole('region', { name: 'What would happen' });
    await at.sees(/env\[0\]\.value/, forecast);
    expect(await forecast.innerText()).not.toContain('volumeClaimTemplates');
  });

  test('all pages search alike, a namespace has its released volumes, and Esc ends a search', async () => {
    await server.apply(`---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: disk}, spec: {capacity: {storage: 1Mi},
  accessModes: [ReadWriteOnce], hostPath: {path: ${folder}},
  claimRef: {namespace: default, name: former, uid: gone}}}`);
    const box = at.page.getByLabel('Search', { exact: true });
    const searches = [
      ['', 'default/web-1', 'finds 1 workload'],
      ['volumes', 'default former', /1 volume unused.* disk /],
      ['audit', 'former', 'default/former'],
      ['audit', 'default web', 'data-web-'],
    ] as const;
    await at.page.getByLabel('Namespace').selectOption('default');
    for (const [page, text, found] of searches) {
      await at.go(page);
      await box.fill(text);
      await at.sees(found);
    }
    await box.fill('nothing');
    await at.sees('No volume and no finding matches the search.');
    await box.press('Escape');
    await at.sees('data-web-');
  });

  test('a busy log stays searchable, also after a reload, and a long name fits', async () => {
    const name = 'a-rather-long-name-of-a-set-that-logs-all-the-time';
    const script = 'i=0; while :; do seq -f "round $((i+=1)) line %g" 2000; sleep 0.5; done';
    await server.apply(setOf(name, { script }));
    await at.go(`StatefulSet/default/${name}/logs?pod=${name}-0`);
    await at.sees(/The last 500 of \d{5} lines/, at.page.getByText('The last 500'));
    await at.page.getByLabel('Search the logs').fill('line 1999');
    await at.page.reload();
    await at.sees(/^(\S+ \S+ round \d+ line 1999 ?){3,}$/, log());
    await at.fitsSmallWindow();
    await server.kubectl('delete', `sts/${name}`);
  });

  test('the page of members survives a reload, and follows the pod that is chosen in the logs', async () => {
    await server.apply(setOf('many', { replicas: 23, pod: { nodeSelector: { no: 'node' } } }));
    await at.go('StatefulSet/default/many/logs');
    await at.page.getByRole('slider').fill('20');
    await at.page.reload();
    await at.sees('21 to 23 of 23 members');
    await at.page.getByLabel('Logs of pod').selectOption('many-2');
    await at.sees('1 to 20 of 23 members');
    await at.go('StatefulSet/default/many/logs?pod=many-30');
    await at.sees('many-30 has no pod now.');
    await server.kubectl('delete', 'sts/many');
  });

  test('a failed backup keeps the default location, and a cancelled restore says which data is live', async () => {
    writeFileSync(join(folder, 'file'), '');
    await at.go('StatefulSet/default/web/backups');
    await at.act(at.button('Back up'), / backup file\/x/, { Destination: 'file/x' });
    await at.sees(/has failed in the namespace default .*file is a file/, at.job);
    await at.act(at.button('Back up'), / backup backups\//);
    await at.sees('has succeeded', at.job);
    await at.sees('1 earlier job, of which 1 failed');
    expect(await at.page.locator('.job:visible').count()).toBe(1);

    const note = () => server.kubectl('exec', 'web-0', '--', 'ls', '/data');
    await server.kubectl('exec', 'web-0', '--', 'touch', '/data/later');
    await at.act(at.button('Restore in place'), /--in-place/, { confirm: 'web' });
    await expect.poll(() => server.kubectl('get', 'jobs'), PATIENCE).toContain('ordinal');
    await at.button('Cancel', at.job).click();
    await at.sees(/was cancelled .*the restore was interrupted/, at.job);
    const isKept = (await at.job.innerText()).includes('before it replaced any data');
    await ready('web');
    await expect.poll(note, PATIENCE).toContain('started');
    expect((await note()).includes('later')).toBe(isKept);
  }, 300_000);
});
