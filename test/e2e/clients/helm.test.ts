// The real helm with a chart as popular ones are written: hooks that run as Jobs before and after,
// a StatefulSet and a Deployment of images from a registry, Services between them.
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  missingRegistryTools,
  startRegistryServer,
  type RegistryServer,
} from '../../../src/cluster/node/image/registry/testing/registry-server.ts';
import { runCommand } from '../support/kubectl.ts';
import { nginx, OFFICIAL_PROGRAMS, redis } from '../support/official-images.ts';
import { describeUnless, noPods, TestServer } from '../support/server.ts';
import { TestImages } from '../support/test-images.ts';

const chart = fileURLToPath(new URL('./chart', import.meta.url));
const folders = (process.env['PATH'] ?? '').split(delimiter);
const missing = [
  ...missingRegistryTools(),
  ...OFFICIAL_PROGRAMS.filter((program) => !existsSync(program)),
  ...(folders.some((folder) => existsSync(join(folder, 'helm'))) ? [] : ['helm']),
];
const refusal = missing.length > 0 ? `these are not installed: ${missing.join(', ')}` : undefined;

describeUnless(noPods ?? refusal, 'a chart', () => {
  const server = new TestServer();
  let registry: RegistryServer;
  const helm = async (...args: string[]) => {
    const env = { KUBECONFIG: server.ready.kubeconfig, HOME: registry.folder };
    const result = await runCommand(['helm', ...args], { env, timeoutMs: 150_000 });
    const state = result.code === 0 ? '' : await server.kubectl('get', 'pods,events');
    expect(result, state).toMatchObject({ code: 0 });
    return result.stdout;
  };
  const change = async (verb: string, ...args: string[]) =>
    await helm(verb, 'shop', ...args, '--wait', '--timeout', '120s');
  /** Those of a replica, which follows its primary when it can. */
  const greetings = async () => {
    const password = 'redis-cli lrange greetings 0 -1';
    const pod = ['shop-guestbook-1', '-c', 'redis'];
    return (await server.kubectl('exec', ...pod, '--', 'sh', '-c', password)).trim().split(/\s+/);
  };

  beforeAll(async () => {
    registry = await startRegistryServer();
    const images = new TestImages(registry.folder);
    await images.start();
    await images.build('redis', redis);
    await images.build('nginx', nginx);
    await images.push('redis', registry, 'library/redis:7');
    await images.push('nginx', registry, 'library/nginx:1');
    await server.start();
  }, 120_000);
  afterAll(async () => {
    await server.dispose();
    await registry.stop();
  });

  test('API-1405: is installed, upgraded, rolled back and uninstalled', async () => {
    const values = ['--set', `image.registry=${registry.host}`];
    expect(await change('install', chart, ...values)).toContain('STATUS: deployed');
    expect(await helm('test', 'shop', '--logs')).toMatch(/Phase: +Succeeded/);
    await expect.poll(greetings).toEqual(['welcome']);

    await change('upgrade', chart, ...values, '--set', 'greeting=hello');
    expect(await helm('test', 'shop', '--logs')).toMatch(/Phase: +Succeeded/);
    await expect.poll(greetings).toEqual(['welcome', 'hello']);

    await change('rollback', '1');
    await expect.poll(greetings).toEqual(['welcome', 'hello', 'welcome']);
    expect(await helm('test', 'shop')).toMatch(/Phase: +Succeeded/);

    await change('uninstall');
    const kinds = 'all,configmaps,secrets,serviceaccounts,roles,rolebindings,poddisruptionbudgets';
    const left = ['get', kinds, '-l', 'app.kubernetes.io/instance=shop', '-o', 'name'];
    expect(await server.kubectl(...left)).toBe('');
    // What a StatefulSet has claimed outlives it.
    expect(await server.kubectl('get', 'pvc', '-o', 'name')).toMatch(/data-shop-guestbook-0/);
  }, 400_000);
});
