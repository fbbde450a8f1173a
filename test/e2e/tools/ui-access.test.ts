// Who can open the dashboard of `ordinal ui`, with which permissions, and what it does when
// connections break.
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import WebSocket from 'ws';
import { parse } from 'yaml';
import { startBrowser, startPage, type StartedPage } from '../../../bench/support/open-page.mjs';
import {
  namespaces,
  roleBindings,
  services,
  statefulSets,
} from '../../../src/core/api/resources.ts';
import { startControlPlane, type ControlPlane } from '../../../src/testing.ts';
import { noBrowser, PATIENCE, TestPage } from '../support/browser.ts';
import { noKubectl } from '../support/kubectl.ts';
import { describeUnless, ordinal } from '../support/server.ts';

const folder = mkdtempSync(join(tmpdir(), 'ordinal-ui-'));
const kubeconfig = join(folder, 'kubeconfig');
let plane: ControlPlane;

beforeAll(async () => {
  plane = await startControlPlane();
  writeFileSync(kubeconfig, plane.kubeconfig);
  await createSet('web');
});

afterAll(async () => {
  await plane.stop();
  rmSync(folder, { recursive: true });
});

function createSet(name: string, namespace = 'default') {
  const labels = { app: name.slice(0, 20) };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'none' }] } };
  return plane.client.resource(statefulSets).create({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name, namespace },
    spec: { replicas: 0, selector: { matchLabels: labels }, template },
  });
}

/** A kubeconfig with other fields in its cluster and its user. */
function changedKubeconfig(name: string, { cluster = {}, user = {} }): string {
  const config = parse(plane.kubeconfig) as {
    clusters: [{ cluster: object }];
    users: [{ user: object }];
  };
  Object.assign(config.clusters[0].cluster, cluster);
  Object.assign(config.users[0].user, user);
  writeFileSync(join(folder, name), JSON.stringify(config));
  return join(folder, name);
}

/** A way to a port of ours that can be cut. */
async function startRelay(to: string) {
  const sockets = new Set<Socket>();
  const relay = { isCut: false, url: new URL(to), cut: () => {} };
  const server = createServer((near) => {
    if (relay.isCut) return void near.destroy();
    const far = connect(Number(new URL(to).port), '127.0.0.1');
    for (const socket of [near, far]) sockets.add(socket.on('error', () => {}));
    near.pipe(far).pipe(near);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  relay.url.port = `${(server.address() as AddressInfo).port}`;
  relay.cut = () => {
    relay.isCut = true;
    for (const socket of sockets) socket.destroy();
  };
  onTestFinished(() => {
    relay.cut();
    server.close();
  });
  return relay;
}

describe('the server', () => {
  let ui: StartedPage;
  let page: string;
  let cookie: string;

  beforeAll(async () => {
    ui = await startPage(['ui', '--kubeconfig', kubeconfig, '--port', '0']);
    page = ui.link.replace(/\?.*/, '');
  });
  afterAll(() => ui.stop());

  const ask = (url: string, headers: OutgoingHttpHeaders = {}) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      get(url, { headers, agent: false }, (response) => resolve(response.resume())).on(
        'error',
        reject,
      );
    });
  const codeOf = async (...request: Parameters<typeof ask>) => (await ask(...request)).statusCode;
  const opens = (headers: Record<string, string>) =>
    new Promise<boolean>((resolve) => {
      const socket = new WebSocket(`${page}socket`, { headers });
      socket.on('error', () => resolve(false));
      socket.on('open', () => (resolve(true), socket.close()));
    });

  test('the login token works only once, and is exchanged for a strict cookie', async () => {
    expect(ui.link).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/\w+\/\?token=\w{32}$/);
    expect(await codeOf(page)).toBe(401);
    expect(await codeOf(`${page}?token=wrong`)).toBe(401);
    const { statusCode, headers } = await ask(ui.link);
    const path = new URL(page).pathname;
    expect([statusCode, headers.location]).toEqual([303, path]);
    const [first = '', ...flags] = headers['set-cookie']?.[0]?.split('; ') ?? [];
    expect(flags).toEqual([`Path=${path}`, 'HttpOnly', 'SameSite=Lax']);
    cookie = first;
    expect(await codeOf(ui.link)).toBe(401);
    expect(await (await fetch(ui.link)).text()).toContain('stop Ordinal and start it again');
    expect(await codeOf(page, { cookie })).toBe(200);
  });

  test('other hosts and origins are refused, with the cookie too', async () => {
    const { origin } = new URL(page);
    expect(await codeOf(page, { cookie, host: 'other.test' })).toBe(403);
    expect(await codeOf(page, { cookie, origin: 'http://127.0.0.1:1' })).toBe(403);
    expect(await opens({ cookie, origin })).toBe(true);
    expect(await opens({ origin })).toBe(false);
    expect(await opens({ cookie })).toBe(false);
    expect(await opens({ cookie, origin: 'http://127.0.0.1:1' })).toBe(false);
  });

  test('only files of the page are served, under a policy without inline scripts', async () => {
    const { headers } = await ask(page, { cookie });
    expect(headers['content-security-policy']).toMatch(/^default-src 'none'; script-src 'self';/);
    expect(await codeOf(`${page}..%2Findex.js`, { cookie })).toBe(404);
  });

  test('a malformed message closes its WebSocket, and the server keeps running', async () => {
    const socket = new WebSocket(`${page}socket`, {
      headers: { cookie, origin: new URL(page).origin },
    });
    await once(socket, 'open');
    socket.send(JSON.stringify({ id: 1, open: 'workload', params: null }));
    expect(String(await once(socket, 'message'))).toContain('"error"');
    socket.send('{');
    expect((await once(socket, 'close'))[0]).toBe(1008);
    expect(await codeOf(page, { cookie })).toBe(200);
  });

  test('a port that is in use is reported as ORD_UI_PORT', async () => {
    const words = ['ui', '--no-open', '--kubeconfig', kubeconfig, '--port', new URL(page).port];
    const { code, stderr } = await ordinal(words);
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/is already in use .*\[ORD_UI_PORT\]\n$/),
    ]);
  });

  test('Ctrl-C stops the dashboard server', async () => {
    expect(await ui.stop()).toBe(0);
  });
});

test('a cluster that does not answer is an error, not an empty page', async () => {
  const relay = await startRelay(plane.server);
  relay.cut();
  const file = changedKubeconfig('cut', { cluster: { server: relay.url.origin } });
  const failure = { code: 1, stderr: expect.stringContaining('[ORD_CONNECTION]') as string };
  expect(await ordinal(['ui', '--no-open', '--kubeconfig', file])).toMatchObject(failure);
  const down = changedKubeconfig('down', { cluster: { server: 'https://127.0.0.1:1' } });
  const result = await ordinal(['ui', '--no-open', '--kubeconfig', down]);
  expect(result).toMatchObject({ ...failure, stdout: '' });
});

test('a user who may not list pods gets a message', async () => {
  const file = changedKubeconfig('stranger', { user: { as: 'stranger' } });
  const { code, stderr } = await ordinal(['ui', '--no-open', '--kubeconfig', file]);
  expect([code, stderr]).toEqual([1, expect.stringMatching(/pods is forbidden.*ORD_UI_RIGHTS/)]);
});

test('everything that the first page can load is less than 250 kB, compressed', () => {
  const built = new URL('../../../dist/ui/', import.meta.url);
  const first = readdirSync(built).filter((name) => !/^(editor|shell|figures)/.test(name));
  const sizes = first.map((name) => readFileSync(new URL(name, built)).length);
  expect(first).toContain('main.js.gz');
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(250_000);
});

describeUnless(noBrowser ?? noKubectl, 'the page', () => {
  let browser: Browser;
  beforeAll(async () => void (browser = await startBrowser()));
  afterAll(() => browser.close());

  async function started(file: string): Promise<StartedPage> {
    const ui = await startPage(['ui', '--kubeconfig', file]);
    onTestFinished(async () => {
      await ui.stop();
    });
    return ui;
  }

  test('a user who may only view one namespace sees it, and disabled buttons give the reason', async () => {
    const apiGroup = 'rbac.authorization.k8s.io';
    await plane.client.resource(roleBindings).create({
      apiVersion: `${apiGroup}/v1`,
      kind: 'RoleBinding',
      metadata: { name: 'reader', namespace: 'default' },
      roleRef: { apiGroup, kind: 'ClusterRole', name: 'view' },
      subjects: [{ apiGroup, kind: 'User', name: 'reader' }],
    });
    const ui = await started(changedKubeconfig('reader', { user: { as: 'reader' } }));
    const at = await TestPage.open(browser, ui.link);
    await at.sees(/no permission to list .*nodes.* web default · StatefulSet/);
    await at.go('StatefulSet/default/web');
    const reason = 'You have no permission to patch statefulsets/scale in default.';
    await expect.poll(() => at.button('Scale').getAttribute('title'), PATIENCE).toBe(reason);
    expect(await at.button('Scale').isDisabled()).toBe(true);
    await at.button('Scale').focus();
    await at.page.keyboard.press('Enter');
    await at.sees(reason, at.page.getByRole('status'));
  });

  test('without kubectl, a manifest is applied and its set is scaled and restarted', async () => {
    const file = changedKubeconfig('alone', {});
    const ui = await startPage(['ui', '--kubeconfig', file], { env: { PATH: '' } });
    onTestFinished(async () => {
      await ui.stop();
    });
    const at = await TestPage.open(browser, ui.link);
    await at.go('plan');
    const buffer =
      Buffer.from(`{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: alone}, spec: {
      selector: {matchLabels: {app: alone}},
      template: {metadata: {labels: {app: alone}}, spec: {containers: [{name: c, image: none}]}}}}`);
    await at.page.getByLabel('Open files').setInputFiles({ name: 'a.yaml', mimeType: '', buffer });
    await at.act(at.button('Apply'), / apply -f - /);
    await at.act(at.button('Scale'), /--replicas=2/, { Replicas: '2' });
    await at.act(at.button('Restart'), /rollout restart/);
    const sets = plane.client.resource(statefulSets);
    const name = { namespace: 'default', name: 'alone' };
    const { spec } = await sets.get(name);
    await sets.delete(name);
    expect(spec?.replicas).toBe(2);
    expect(spec?.template.metadata?.annotations).toHaveProperty([
      'kubectl.kubernetes.io/restartedAt',
    ]);
  });

  test('the user can switch to another context and act on it, and a broken context shows its error', async () => {
    const file = changedKubeconfig('contexts', {});
    const config = parse(readFileSync(file, 'utf8'));
    const [{ name, context }] = config.contexts;
    config.contexts.push(
      { name: 'second/one', context },
      { name: 'broken', context: { ...context, cluster: 'missing' } },
    );
    writeFileSync(file, JSON.stringify(config));
    const at = await TestPage.open(browser, (await started(file)).link);
    const first = at.page.url();
    await at.page.getByLabel('Context').selectOption('broken');
    await at.sees(/The context broken cannot be opened: .*missing/);
    await at.page.getByLabel('Context').selectOption('second/one');
    await at.sees('web default');
    for (const shown of ['second/one', name]) {
      await at.go('StatefulSet/default/web');
      await at.button('Scale').click();
      await at.sees(`--context ${shown} scale`, at.page.getByRole('dialog'));
      await at.page.goto(first);
    }
  });

  test('a lost connection to the cluster or to Ordinal shows an alert, which clears on reconnection', async () => {
    const toCluster = await startRelay(plane.server);
    const ui = await started(
      changedKubeconfig('far', { cluster: { server: toCluster.url.origin } }),
    );
    const toProcess = await startRelay(ui.link);
    const at = await TestPage.open(browser, toProcess.url.href);
    await at.sees('web default');
    for (const [relay, name, text] of [
      [toCluster, 'first', 'The cluster is unreachable'],
      [toProcess, 'second', 'The connection to Ordinal is lost'],
    ] as const) {
      relay.cut();
      await at.sees(text, at.page.getByRole('alert'));
      await createSet(name);
      relay.isCut = false;
      await at.sees(`${name} default`);
      await at.sees(/^$/, at.page.getByRole('alert'));
    }
  });

  test('a long list renders only the visible rows, and all rows can be reached', async () => {
    await Promise.all(Array.from({ length: 200 }, (_, n) => createSet(`z-${100 + n}`)));
    const at = await TestPage.open(browser, (await started(kubeconfig)).link);
    await at.sees(/20\d workloads/);
    expect(await at.page.locator('.set').count()).toBeLessThan(50);
    const lastRows = async () => {
      await at.page.evaluate('scrollTo(0, document.body.scrollHeight)');
      return await at.page.locator('.set b').allInnerTexts();
    };
    await expect.poll(lastRows, PATIENCE).toContain('z-299');
  });

  test('Back and a reload return to the same search, row and namespace', async () => {
    await plane.client
      .resource(namespaces)
      .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'staging' } });
    await createSet('z-250', 'staging');
    const at = await TestPage.open(browser, (await started(kubeconfig)).link);
    const { page } = at;
    const [search, picker] = [page.getByLabel('Search'), page.getByLabel('Namespace')];
    await picker.selectOption('default');
    await search.fill('z-25');
    await page.getByRole('link', { name: 'z-250' }).click();
    await at.sees('z-250 default');
    await picker.selectOption('staging');
    await page.goBack();
    await expect.poll(() => picker.inputValue(), PATIENCE).toBe('default');
    await page.goBack();
    await page.reload();
    await at.sees('The search finds 10 workloads');
    await search.fill('');
    await at.sees('z-100');
    await page.mouse.wheel(0, 6000);
    await page.getByRole('link', { name: 'z-202' }).click();
    await at.sees('z-202 default · StatefulSet · ');
    await page.goBack();
    await at.sees('z-203');
    await page.reload();
    await at.sees('z-203');
    await page.keyboard.press('j');
    await at.sees(/^z-203/, page.locator(':focus'));
  });

  test('an exact name wins the search, long names can be read, and headings count all rows', async () => {
    const long = 'prometheus-kube-prometheus-stack-prometheus-primary';
    await Promise.all([createSet('web-archive'), createSet(long)]);
    const spec = { clusterIP: 'None', selector: { app: 'nobody' }, ports: [{ port: 80 }] };
    const createService = (_: unknown, n: number) =>
      plane.client.resource(services).create({
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: `s-${n}`, namespace: 'default' },
        spec,
      });
    await Promise.all(Array.from({ length: 205 }, createService));
    const at = await TestPage.open(browser, (await started(kubeconfig)).link);
    const name = at.page.getByText(long);
    for (const width of [380, 1280]) {
      await at.page.setViewportSize({ width, height: 900 });
      expect(
        await name.evaluate(
          (b) => b.scrollWidth <= b.clientWidth && b.scrollHeight <= b.clientHeight + 2,
        ),
      ).toBe(true);
    }
    await at.page.getByLabel('Search').fill('web-archive');
    await at.page.keyboard.press('Enter');
    await at.sees(/^web-archive default/, at.page.getByRole('heading', { level: 1 }));
    await at.go('services');
    await at.sees(/^205 Services need attention the first 200 .* s-1 .* s-2 .* s-10 /);
  });
});
