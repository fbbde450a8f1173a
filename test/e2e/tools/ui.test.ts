// `ordinal ui` in a real browser, against real pods. The tests build on each other.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startBrowser, startPage, type StartedPage } from '../../../bench/support/open-page.mjs';
import { noBrowser, PATIENCE, TestPage } from '../support/browser.ts';
import { describeUnless, noPods, TestServer } from '../support/server.ts';

const MARKUP = '<img src=x onerror=alert(1)>';

const manifest = (colour: string) => `apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  replicas: 2
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db, role: copy } }
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: main
          image: host
          command: [sh, -c, 'echo "$(hostname) is ${colour} ${MARKUP}"; exec sleep infinity']
          resources: { limits: { memory: 256Mi } }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 64Mi } } }
`;

const OTHERS = `apiVersion: apps/v1
kind: StatefulSet
metadata: { name: sick }
spec:
  replicas: 2
  selector: { matchLabels: { app: sick } }
  template:
    metadata: { labels: { app: sick } }
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: main
          image: host
          command: [sh, -c, 'echo no such database; exit 3']
          readinessProbe: { exec: { command: ['false'] } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api }
spec:
  selector: { matchLabels: { app: api } }
  template:
    metadata: { labels: { app: api } }
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: main
          image: host
          command: [node, -e, "require('http').createServer((q, r) => r.end('cookie: ' + q.headers.cookie)).listen(8080)"]
          ports: [{ containerPort: 8080 }]
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: api }
spec: { selector: { app: api }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: astray }
spec: { selector: { app: nobody }, ports: [{ port: 80 }] }
`;

describeUnless(noPods ?? noBrowser, 'ordinal ui with real pods', () => {
  const server = new TestServer();
  let folder: string;
  let ui: StartedPage;
  let browser: Browser;
  let at: TestPage;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ordinal-ui-'));
    await server.start();
    await server.apply(OTHERS);
    const env = { ...process.env, ...server.environment };
    [ui, browser] = await Promise.all([startPage(['ui'], { env, cwd: folder }), startBrowser()]);
    at = await TestPage.open(browser, ui.link);
  });

  afterEach(() => expect(at.faults).toEqual([]));

  afterAll(async () => {
    await browser?.close();
    await ui?.stop();
    await server.dispose();
    rmSync(folder, { recursive: true });
  });

  const group = (name: string) => at.page.getByRole('group', { name, exact: true });
  const uidOf = (object: string) => server.field(object, '{.metadata.uid}', '--ignore-not-found');
  const settled = async () => {
    await server.kubectl('rollout', 'status', 'sts/db');
    await at.sees('Nothing is pending');
  };

  test('a manifest in UTF-16 with CRLF can be previewed without changing the cluster, and then applied', async () => {
    await at.go('plan');
    const buffer = Buffer.from(`\uFEFF${manifest('blue').replaceAll('\n', '\r\n')}`, 'utf16le');
    await at.page.getByLabel('Open files').setInputFiles({ name: 'db.yaml', mimeType: '', buffer });
    await at.sees(
      /will be created 1\. db-0 starts 2\. db-1 starts .*New PVCs: data-db-0, data-db-1/,
    );
    expect(await uidOf('sts/db')).toBe('');
    await at.isAccessible();
    await at.act(at.button('Apply'), / apply -f - --context ordinal <<'EOF' apiVersion/);
    await at.sees('db default · StatefulSet · 2 of 2 ready');
  });

  test('dropping a manifest file on the plan page shows its forecast', async () => {
    await at.go('plan');
    const text = JSON.stringify(manifest('blue').replace('replicas: 2', 'replicas: 3'));
    const dataTransfer = await at.page.evaluateHandle(`(() => {
      const files = new DataTransfer();
      files.items.add(new File([${text}], 'db.yaml'));
      return files;
    })()`);
    await at.page.locator('main .heading').first().dispatchEvent('drop', { dataTransfer });
    await at.sees(/db-2 starts/);
  });

  test('the overview lists unhealthy workloads first with the reason, and works by keyboard', async () => {
    await at.page.keyboard.press('a');
    await at.sees(
      /1 workload needs attention.* sick .*sick-0: .*no such database.* db .*2 of 2 ready.* api /,
    );
    await at.sees(/CPU of pods \S+ of \S+ cores/);
    await at.isAccessible();
    await at.fitsSmallWindow();
    await at.page.keyboard.press('?');
    await at.sees('dark and light themes', at.page.getByRole('dialog'));
    await at.isAccessible();
    for (const key of ['Escape', '/', ...'sick-1'.split(''), 'Enter'])
      await at.page.keyboard.press(key);
    await at.sees('sick default · StatefulSet');
  });

  test("a set's page shows which member waits for which, and the log of a crashed container", async () => {
    await at.sees(/^1 waiting sick-1 waits for sick-0/, at.mailbox('sick-1'));
    expect(await at.page.locator('.arrows path').getAttribute('d')).toMatch(/^M/);
    await at.sees(
      /no such database.* For \d+[sm].*kubectl --context ordinal /,
      at.page.locator('.verdict'),
    );
    await at.page.getByRole('link', { name: 'Logs' }).click();
    await at.page.getByLabel('Previous containers').check();
    await at.sees('sick-0 no such database', at.page.getByRole('log'));
    await server.kubectl('delete', 'sts/sick', '--wait=false');
    await at.sees('This workload does not exist');
  });

  test('replica cards describe their members, and their logs are merged into one stream of plain text', async () => {
    await at.go('StatefulSet/default/db/logs');
    const facts =
      /^1 ready db-1 role copy revision #1 node \S+ address 10\.\S+ data-db-1 .* of 64 Mi/;
    await at.sees(facts, at.mailbox('db-1'));
    const log = at.page.getByRole('log');
    await at.sees(/db-0 db-0 is blue <img src=x onerror=alert\(1\)> .*db-1 db-1 is blue/, log);
    expect(await at.page.locator('main img').count()).toBe(0);
    await at.page.getByLabel('Search the logs').fill('1 IS');
    await at.sees(/^\S+ db-1 db-1 is blue [^:]*$/, log);
  });

  test('a shell runs in the container that is chosen', async () => {
    await at.page.getByRole('link', { name: 'Shell', exact: true }).click();
    await at.page.getByLabel('Container').selectOption('db-1/main');
    await at.sees(/[#$]\s*$/, at.page.locator('.xterm-rows'));
    await at.page.keyboard.type('echo kept >/data/note; echo "$(hostname):$((6*7))"\n');
    await at.sees('db-1:42', at.page.locator('.xterm-rows'));
    await at.isAccessible();
    await at.page.keyboard.type('exit\n');
    await at.sees('The shell has ended.');
  });

  test('metrics are shown beside their limits', async () => {
    await at.page.getByRole('link', { name: 'Metrics' }).click();
    await at.sees(/Memory limit 256 Mi db-0 \S+ [KM]i \d+ % db-1 .*Disk limit 64 Mi data-db-0/);
    await at.isAccessible();
    await at.fitsSmallWindow();
  });

  test('an edit is checked by the server before it is saved', async () => {
    await at.page.getByRole('link', { name: 'YAML' }).click();
    const editor = at.page.getByRole('textbox', { name: 'YAML' });
    const append = async (text: string) => {
      await editor.press('Control+Home');
      await editor.press('ArrowDown');
      await editor.press('ArrowDown');
      await editor.press('End');
      await at.page.keyboard.insertText(text);
    };
    await at.sees(/^apiVersion: apps\/v1 kind: StatefulSet metadata:/, editor);
    await append('\n  labels: { tier: not valid }');
    await at.sees(/would be rejected .*metadata\.labels: Invalid value/);
    expect(await at.button('Save').count()).toBe(0);
    await editor.press('Control+z');
    await append('\n  labels: { tier: gold }');
    await at.act(
      at.button('Save'),
      /patch statefulset\/db .* '\{"metadata":\{"labels":\{"tier":"gold"\}\}\}'$/,
    );
    expect(await server.field('sts/db', '{.metadata.labels.tier}')).toBe('gold');
  });

  test('a rollout is shown as a timeline with the template diff, and can be undone', async () => {
    await at.page.getByRole('link', { name: 'Rollout' }).click();
    await server.apply(manifest('green'));
    await settled();
    const film = at.page.getByRole('region', { name: 'Rollout timeline' });
    await at.sees(/db-1 ready #2 db-0 ready #2/, film);
    await at.sees(/- .* is blue .* \+ .* is green/, at.page.locator('pre.diff'));
    await at.sees(
      /db-1 is ready.*db-0 is ready/,
      at.page.getByRole('region', { name: 'Activity' }),
    );
    await at.isAccessible();
    await at.fitsSmallWindow();
    const frames: string[] = [];
    while (!frames.at(-1)?.includes('db-1 ready #1') && frames.length < 20) {
      await at.button('Back').click();
      frames.push((await film.innerText()).replaceAll(/\s+/g, ' '));
    }
    expect(frames.join()).toMatch(/db-1 ready #2 db-0 ready #1.*db-1 ready #1 db-0 ready #1/);
    await at.act(at.button('Undo'), /rollout undo statefulset\/db -n default --to-revision=1 /);
    await at.sees(/ready db-0 role copy revision #3/, at.mailbox('db-0'));
    await settled();
  });

  test('the dashboard replaces, breaks and heals a member, and expands and snapshots its volume', async () => {
    const before = await uidOf('pod/db-0');
    await at.mailbox('db-0').getByRole('button').click();
    await at.act(at.button('Replace'), /delete pod\/db-0 -n default/);
    await expect.poll(() => uidOf('pod/db-0'), PATIENCE).not.toBeOneOf(['', before]);
    await server.kubectl('wait', '--for=condition=Ready', 'pod/db-0', '--timeout=60s');
    await settled();
    await at.act(at.button('Freeze'), / break pod\/db-0 -n default --freeze --context ordinal$/);
    await at.sees(/db-0: .*frozen/, at.page.locator('.verdict'));
    await at.act(at.button('Run', at.page.locator('.verdict')).first(), / heal pod\/db-0/);
    await at.sees('Nothing is pending');
    await at.act(at.button('Snapshot', group('data-db-0')), /kind: VolumeSnapshot/, {
      Name: 'one',
    });
    await server.untilField('volumesnapshot/one', '{.status.readyToUse}', { is: 'true' });
    // Some kernels expand a file system only when it is mounted again.
    const restartIfNeeded = async (pod: string) => {
      const path = '{.status.capacity.storage} {.status.conditions[*].type}';
      const seen = await server.untilField(`pvc/data-${pod}`, path, { is: /^80Mi $|Pending$/ });
      if (seen.endsWith('Pending'))
        await server.kubectl('delete', `pod/${pod}`, '--grace-period=1');
    };
    await at.run(at.button('Expand', group('data-db-0')), / expand \w+\/db 80Mi/, { size: '80Mi' });
    await Promise.all(['db-0', 'db-1'].map(restartIfNeeded));
    await at.sees('db has 80Mi in its claim template', at.page.getByRole('dialog'));
    await at.button('Close').click();
    expect(await server.field('pvc/data-db-0', '{.status.capacity.storage}')).toBe('80Mi');
    await settled();
  });

  test('snapshots are listed, restored as a new PVC, and deleted', async () => {
    const back = new URL(at.page.url()).hash.slice(2);
    await at.go('volumes');
    const list = at.page.getByRole('region', { name: 'Snapshots' });
    await at.sees(/one default data-db-0 .* 64 Mi/, list);
    await at.isAccessible();
    await at.act(at.button('Restore', list), /name: one-restored .*kind: VolumeSnapshot name: one/);
    expect(await server.field('pvc/one-restored', '{.spec.dataSource.name}')).toBe('one');
    await server.kubectl('delete', 'pvc/one-restored');
    await at.act(at.button('Delete', list), /delete volumesnapshot\S*\/one /, { confirm: 'one' });
    await at.sees(/^$/, list);
    await at.go(back);
  });

  test("the dashboard replaces a member's volumes with empty ones, and partitions and heals its node", async () => {
    const before = await uidOf('pvc/data-db-0');
    await at.act(at.button('Replace with empty volumes'), /delete pvc\/data-db-0/, {
      confirm: 'db-0',
    });
    await expect.poll(() => uidOf('pvc/data-db-0'), PATIENCE).not.toBeOneOf(['', before]);
    await settled();
    await at.act(at.button(/^Cut/), / break node\/ordinal-0 --cut/);
    await at.act(at.button('Heal'), / heal node\/ordinal-0/);
    await settled();
  });

  test('a user without access to the node proxy gets metrics from the metrics API', async () => {
    await server.kubectl('create', 'clusterrolebinding', 'ann', '--clusterrole=view', '--user=ann');
    const config = JSON.parse(await server.kubectl('config', 'view', '--raw', '-o', 'json'));
    config.users[0].user.as = 'ann';
    const file = join(folder, 'ann');
    writeFileSync(file, JSON.stringify(config));
    const hers = await startPage(['ui', '--kubeconfig', file]);
    onTestFinished(async () => {
      await hers.stop();
    });
    const there = await TestPage.open(browser, hers.link);
    await there.go('StatefulSet/default/db/metrics');
    await there.sees(/Memory limit 256 Mi db-0 \S+ [KM]i \d+ %/);
    await there.page.close();
  });

  test('the dashboard restarts and rolls back both a Deployment and an OrdinalSet', async () => {
    const set = manifest('red')
      .replace('apps/v1', 'apps.ordinal.dev/v1alpha1')
      .replace('StatefulSet', 'OrdinalSet');
    await server.apply(set.replaceAll('db', 'kv').replace('replicas: 2', 'replicas: 1'));
    await server.untilField('ordinalset/kv', '{.status.readyReplicas}', { is: '1' });
    for (const object of ['Deployment/api', 'OrdinalSet/kv']) {
      const restarted = () => server.field(object, '{.spec.template.metadata.annotations}');
      await at.go(object.replace('/', '/default/'));
      await at.act(at.button('Restart'), /rollout restart deployment\/api|patch ordinalset\/kv/);
      expect(await restarted()).toContain('restartedAt');
      await server.untilField(object, '{.status.observedGeneration}', { is: '2' });
      await at.act(
        at.button('Undo'),
        /rollout undo (deployment\/api|ordinalset\/kv) .*--to-revision=1/,
      );
      expect(await restarted()).toBe('');
    }
    await server.kubectl('delete', 'ordinalset/kv', 'pvc/data-kv-0');
    await server.kubectl('rollout', 'status', 'deployment/api');
    await at.go('StatefulSet/default/db');
  });

  test('the dashboard backs up a set, and restores it as a copy with its data', async () => {
    await at.act(at.button('Back up'), / backup backups\/ statefulset\/db -n default/);
    await at.endsJob(/has succeeded/);
    await at.page.getByRole('link', { name: 'Restore' }).click();
    await at.act(
      at.button('Restore as a copy'),
      / restore \S+backups\/\S+ statefulset\/db .*--new-name db-copy/,
    );
    await at.endsJob(/has succeeded in the namespace default Open db-copy/);
    await server.kubectl('rollout', 'status', 'sts/db-copy');
    expect(await server.kubectl('exec', 'db-copy-1', '--', 'cat', '/data/note')).toBe('kept\n');
  });

  test('the volume of a scaled-down member is shown as left behind until it is deleted', async () => {
    await at.act(at.button('Scale'), /scale statefulset\/db -n default --replicas=1$/, {
      Replicas: '1',
    });
    await at.sees(/^1 scaled down db-1 data-db-1/, at.mailbox('db-1'));
    await at.page.getByRole('link', { name: 'Events' }).click();
    await at.sees(/statefulset db was scaled from 2 to 1.*SuccessfulDelete delete Pod db-1/i);
    await at.isAccessible();
    await at.go('volumes');
    await at.sees(
      /1 volume unused, 80 Mi .* data-db-1 default No pod, .* A removed member of statefulset\/db had it/,
    );
    await at.isAccessible();
    await at.act(at.button('Delete'), /delete persistentvolumeclaim\/data-db-1/, {
      confirm: 'data-db-1',
    });
    await at.sees('There are no unused volumes');
  });

  test('a button that would lose data names the PVC, and needs a confirmation', async () => {
    await server.apply(
      manifest('red').replaceAll('db', 'kv').replace('replicas: 2', 'replicas: 1'),
    );
    await server.kubectl('rollout', 'status', 'sts/kv');
    await server.kubectl('delete', 'pvc/data-kv-0', '--wait=false');
    const before = await uidOf('pvc/data-kv-0');
    await at.go('StatefulSet/default/kv');
    await at.button('Restart').click();
    const dialog = at.page.getByRole('dialog');
    await at.sees(/PVC data-kv-0 is being deleted/, dialog);
    await at.isAccessible();
    const button = dialog.getByRole('button').last();
    expect(await button.getAttribute('aria-disabled')).toBe('true');
    await dialog.getByLabel('Type lose data').fill('lose data');
    await button.click();
    await expect.poll(() => uidOf('pvc/data-kv-0'), PATIENCE).not.toBeOneOf(['', before]);
    await server.kubectl('delete', 'sts/kv', 'pvc/data-kv-0');
  });

  test('the audit names the volumes without a backup', async () => {
    await at.go('audit');
    await at.sees(/pvc\/data-db-0 statefulset\/db .*none found.*No backup of the data was found/);
    await at.sees(/^(Error|Warning) .*pvc/, at.page.locator('tbody tr:has(.state)').first());
    await at.sees(/^(Error|Warning) pvc.*No backup/, at.page.locator('.finding:has(.state)'));
    expect(await at.page.locator('main').innerText()).not.toContain('`');
    await at.isAccessible();
  });

  test("Services list their pods, and a forwarded port does not receive the dashboard's cookie", async () => {
    await at.go('services');
    await at.sees(/astray .*selector app=nobody matches no pod.* api .*80 → 8080 api-\w+-\w+/);
    await at.isAccessible();
    await at.act(at.button('Forward a port'), /port-forward service\/api -n default :80 /);
    const link = await at.page.getByRole('link', { name: /^http:/ }).getAttribute('href');
    const other = await at.page.context().request.get(link ?? '');
    expect(await other.text()).toBe('cookie: undefined');
    await at.button('Stop').click();
    await at.sees(/^$/, at.page.locator('.banner'));
  });

  test('a headless Service is forwarded to its target port, and a failed forwarding says why', async () => {
    const spec = {
      clusterIP: 'None',
      selector: { app: 'api' },
      ports: [{ port: 80, targetPort: 8080 }],
    };
    await server.apply({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'headless' }, spec });
    await at.page.getByLabel('Search', { exact: true }).fill('headless');
    await at.sees('1 in total');
    const ask = async (port: string) => {
      await at.act(at.button('Forward a port'), /port-forward pod\/api-/, { Port: port });
      const link = await at.page.getByRole('link', { name: /^http:/ }).getAttribute('href');
      return await fetch(link ?? '').then(
        (response) => response.text(),
        () => 'no answer',
      );
    };
    expect(await ask('80')).toBe('cookie: undefined');
    await at.button('Stop').click();
    expect(await ask('81')).toBe('no answer');
    await at.sees(/port 81 .*refused/i, at.page.locator('.banner'));
    await at.button(/Stop|Dismiss/).click();
  });

  test('nodes and CronJobs are listed, and a namespace can be chosen', async () => {
    await server.kubectl('cordon', 'ordinal-0');
    await at.go('nodes');
    await at.sees(/ordinal-0 .*ready, \d+ pods .*uncordon/);
    await at.isAccessible();
    await server.kubectl('create', 'namespace', 'shop');
    await server.kubectl(
      ...'create cronjob nightly -n shop --image=host --schedule=@yearly'.split(' '),
    );
    await at.go('');
    await at.sees(/ db .*nightly shop · CronJob .*the next is due/);
    await at.page.getByLabel('Namespace').selectOption('shop');
    await at.sees(/^All workloads are healthy 1 workload.* nightly/);
    await at.page.reload();
    await at.sees(/^All workloads are healthy 1 workload/);
    await at.go('services');
    await at.sees('Services 0 in total');
  });
});
