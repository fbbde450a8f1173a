// Two real clusters on one machine, both called `ordinal` by their own kubeconfigs, and their link.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { ListedLink } from '../../../src/cluster/multicluster/link/list-links.ts';
import { describeWithPods, ordinal, TestServer } from '../support/server.ts';
import {
  askFrom,
  exportOf,
  linkOf,
  listOf,
  runIn,
  serviceOf,
  setOf,
  startMember,
} from './link-members.ts';

const WAIT = { timeout: 60_000, interval: 100 };
const SET = 'nginx.shop.svc.clusterset.local';

describeWithPods('a link on one machine', () => {
  const one = new TestServer('--images', 'host');
  const two = new TestServer('--images', 'host');
  const toTwo = () => ['two', '--other-kubeconfig', two.ready.kubeconfig];
  const fromOne = (...targets: string[]) => askFrom(one, 'web-0', targets);
  const listed = async (server: TestServer) =>
    JSON.parse((await linkOf(server, '-o', 'json')).stdout) as ListedLink[];
  const standInOf = async (pod: string) =>
    (await two.field(`-n shop pod/${pod}`, '{.status.podIP}')).replace(/^10\.\d+/, '242.1');

  beforeAll(async () => {
    await Promise.all(
      [one, two].map(async (server, index) => startMember(await server.start(), index * 2)),
    );
    const linked = await linkOf(one, ...toTwo());
    expect(linked.code, linked.stderr).toBe(0);
    expect(linked.stderr).toMatch(/^creating the link .*\n$/);
    expect(linked.stdout).toContain('start it again with --pod-network 10.245.0.0/16');
  });
  afterAll(() => Promise.all([one.dispose(), two.dispose()]));

  test('pods on each side reach the member on the other by name, at any port', async () => {
    const names = [`web-2.${SET}`, `web-2.two.${SET}`, 'web-2.nginx', 'web-2.nginx:81'];
    await expect.poll(() => fromOne(...names), WAIT).toEqual(names.map(() => 'web-2'));
    const back = [`web-0.ordinal.${SET}`, 'web-0.nginx.shop.svc.cluster.local'];
    await expect.poll(() => askFrom(two, 'web-2', back), WAIT).toEqual(['web-0', 'web-0']);
    expect(await fromOne(`web-0.${SET}`, 'web-2.nginx:82', `web-1.${SET}`)).toEqual([
      'web-0',
      'ECONNREFUSED',
      'ENOTFOUND',
    ]);
    const status = await ordinal(['status', '--data-dir', two.dataDir]);
    expect(status.stdout).toContain('link        ordinal: up\n');
  });

  test('megabytes of TCP data are echoed intact after a half-close, and so are UDP datagrams', async () => {
    const program = `
      const sent = require('node:crypto').randomBytes(8_000_000);
      const socket = require('node:net').connect(7, 'web-2.nginx').end(sent);
      socket.toArray().then((parts) => {
        console.log(Buffer.concat(parts).equals(sent));
        const udp = require('node:dgram').createSocket('udp4');
        udp.on('message', (data) => (console.log(data.equals(sent.subarray(0, 5000))), udp.close()));
        udp.send(sent.subarray(0, 5000), 7, 'web-2.nginx');
      });`;
    expect(await runIn(one, 'web-0', program)).toBe('true\ntrue\n');
  });

  test('only exported Services are reachable, at their ClusterSetIP and their own ports', async () => {
    const service = serviceOf('front', { selector: { app: 'front' } });
    await two.apply(listOf(setOf('front', { start: 0, replicas: 1 }), service));
    await two.untilField('-n shop sts/front', '{.status.readyReplicas}', { is: '1', seconds: 90 });
    const pod = await standInOf('front-0');
    const api = '242.1.0.1:443';
    const node = '242.1.0.1:10250';
    expect(await fromOne(pod, api, node)).toEqual(['EHOSTUNREACH', 'EHOSTUNREACH', 'EHOSTUNREACH']);
    await two.apply(exportOf('front'));
    await expect
      .poll(() => fromOne('front.shop.svc.clusterset.local', pod, `${pod}:81`), WAIT)
      .toEqual(['front-0', 'front-0', 'EHOSTUNREACH']);
    await two.kubectl('delete', '-n', 'shop', 'serviceexport/front', 'sts/front');
    const left = () => one.kubectl('get', '-n', 'shop', 'svcim,svc', '-o', 'name');
    await expect
      .poll(left, WAIT)
      .toBe('serviceimport.multicluster.x-k8s.io/nginx\nservice/nginx\n');
  });

  test('a link recovers when a server restarts on another port, and DNS names follow the members', async () => {
    const [before] = await listed(two);
    await two.down();
    await expect.poll(() => listed(one), WAIT).toMatchObject([{ name: 'two', state: 'down' }]);
    const squatter = createServer((socket) => socket.destroy());
    onTestFinished(() => void squatter.close());
    await once(squatter.listen(Number(before?.listensAt?.split(':')[1]), '127.0.0.1'), 'listening');
    await two.start();
    await expect.poll(() => listed(two), WAIT).toMatchObject([{ name: 'ordinal', state: 'up' }]);
    expect((await listed(two))[0]?.listensAt).not.toBe(before?.listensAt);
    await expect.poll(() => fromOne('web-2.nginx'), WAIT).toEqual(['web-2']);

    await two.apply(setOf('web', { start: 1, replicas: 1 }));
    const members = () => fromOne('web-1.nginx', 'web-2.nginx');
    await expect.poll(members, WAIT).toEqual(['web-1', 'ENOTFOUND']);
  });

  test('pods of a cluster with a separate pod network are reachable at their own IP addresses', async () => {
    await two.down();
    await two.start('--pod-network', '10.245.0.0/16');
    // Until then these addresses would lead out of the machine.
    await expect
      .poll(() => listed(one), WAIT)
      .toMatchObject([{ pods: { knownAs: '10.245.0.0/16' } }]);
    await expect
      .poll(() => listed(two), WAIT)
      .toMatchObject([{ pods: { knownAs: '10.244.0.0/16' } }]);
    const addressOf = (server: TestServer, pod: string) =>
      server.field(`-n shop pod/${pod}`, '{.status.podIP}');
    await expect.poll(() => addressOf(two, 'web-1'), WAIT).toMatch(/^10\.245\./);
    const near = await addressOf(one, 'web-0');
    const far = await addressOf(two, 'web-1');
    await expect
      .poll(() => fromOne(`${far}:81:2`, 'web-1.nginx:80:2'), WAIT)
      .toEqual(['web-1', 'web-1']);
    const back = [`${near}:81`, 'web-0.nginx'];
    const asked = () => askFrom(two, 'web-1', back);
    await expect.poll(asked, WAIT).toEqual(['web-0', 'web-0']);
    const named = `require('node:dns').lookup('web-1.nginx', (_, address) => console.log(address))`;
    expect(await runIn(one, 'web-0', named)).toBe(`${far}\n`);
    expect(await fromOne('10.245.0.1:10250')).toEqual(['EHOSTUNREACH']);
    expect(await two.kubectl('logs', '-n', 'shop', 'web-1')).toBe('');

    await two.down();
    await two.start('--pod-network', '10.244.0.0/16');
    await expect.poll(() => addressOf(two, 'web-1'), WAIT).toMatch(/^10\.244\./);
    await expect.poll(() => fromOne('web-1.nginx:80:2'), WAIT).toEqual(['web-1']);
  });

  test('removing a link leaves no ServiceAccount, no import and no route', async () => {
    const pod = await standInOf('web-1');
    expect((await linkOf(one, ...toTwo(), '--remove')).stdout).toContain('no longer linked');
    for (const server of [one, two]) {
      const kinds = 'secrets,serviceaccounts,clusterroles,clusterrolebindings';
      expect(await server.kubectl('get', kinds, '-A', '-l', 'ordinal.dev/link')).toBe('');
    }
    await expect
      .poll(() => fromOne(pod, 'web-1.nginx'), WAIT)
      .toEqual(['ENETUNREACH', 'ENOTFOUND']);
  });
});
