// A link between two machines, which are network namespaces of the test with a cable between them.
// Only the far one can be reached, and it has no `nft`.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runCommand } from '../support/kubectl.ts';
import { describeUnless, noMounts, noPods, ordinal, TestServer } from '../support/server.ts';
import { askFrom, exportOf, linkOf, listOf, serviceOf, startMember } from './link-members.ts';

const WAIT = { timeout: 60_000, interval: 100 };
const NEAR = '192.0.2.10';
const FAR = '192.0.2.20';
const STAY = 'ip link set lo up; echo up; exec sleep infinity';
const WITHOUT_NFT = '! nft=$(command -v nft) || mount --bind /bin/false "$nft"';
/** What `ssh -L` does for who links. */
const FORWARD = `
const net = require('node:net');
net.createServer((client) => {
  const api = net.connect(process.argv[1], '127.0.0.1').on('error', () => client.destroy());
  client.on('error', () => api.destroy()).pipe(api).pipe(client);
}).listen(16443, '${FAR}', () => console.log('up'));`;

describeUnless(noPods ?? noMounts, 'a link between two machines', () => {
  const near = new TestServer('--images', 'host');
  const far = new TestServer('--images', 'host');
  const children: ChildProcess[] = [];
  const startChild = async ([command = '', ...args]: readonly string[]) => {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    children.push(child);
    await once(child.stdout, 'data');
    return child;
  };
  const startMachine = async (server: TestServer, script: string) => {
    const { pid } = await startChild(['unshare', '--net', '--mount', 'sh', '-c', script]);
    server.prefix = ['nsenter', '--target', `${pid}`, '--net', '--mount'];
    return pid;
  };
  const ip = async (server: TestServer, ...lines: string[]) => {
    const argv = [...server.prefix, 'ip', '-batch', '-'];
    expect(await runCommand(argv, { stdin: `${lines.join('\n')}\n` })).toMatchObject({ code: 0 });
  };

  beforeAll(async () => {
    await startMachine(near, STAY);
    const farPid = await startMachine(far, `${WITHOUT_NFT}; ${STAY}`);
    await ip(near, `link add eth0 type veth peer name eth0 netns ${farPid}`);
    await ip(near, `addr add ${NEAR}/24 dev eth0`, 'link set eth0 up');
    await ip(far, `addr add ${FAR}/24 dev eth0`, 'link set eth0 up');
    await Promise.all(
      [near, far].map(async (server, index) => startMember(await server.start(), index * 2)),
    );
    const port = new URL(far.ready.server).port;
    const forwarder = await startChild([...far.prefix, process.execPath, '--eval', FORWARD, port]);
    const file = `${near.environment['HOME']}/far.yaml`;
    const printed = await ordinal([
      'kubeconfig',
      '--data-dir',
      far.dataDir,
      '--server',
      `${FAR}:16443`,
    ]);
    writeFileSync(file, printed.stdout);
    const linked = await linkOf(
      near,
      'far',
      '--other-kubeconfig',
      file,
      '--address',
      `${FAR}:7443`,
    );
    expect(linked.code, linked.stderr).toBe(0);
    expect(linked.stderr).toMatch(/^creating the link .*\n$/);
    forwarder.kill();
  });
  afterAll(async () => {
    await Promise.all([near.dispose(), far.dispose()]).finally(() => {
      for (const child of children) child.kill();
    });
  });

  test('traffic flows both ways through one port, also after the local server was killed and restarted', async () => {
    expect((await linkOf(near)).stdout).toMatch(/^far +up +192\.0\.2\.20:7443 +- /m);
    await near.kill();
    await near.start();
    await near.apply(listOf(serviceOf('web', {}), exportOf('web')));
    await expect.poll(() => askFrom(near, 'web-0', ['web-2.nginx']), WAIT).toEqual(['web-2']);
    const names = ['web-0.nginx', 'web.shop.svc.clusterset.local'];
    await expect.poll(() => askFrom(far, 'web-2', names), WAIT).toEqual(['web-0', 'web-0']);
  });

  test("a NetworkPolicy limits the other cluster's access to an exported pod to the allowed ports", async () => {
    const ingress = [{ from: [{ ipBlock: { cidr: '242.0.0.0/8' } }], ports: [{ port: 80 }] }];
    await near.apply({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'web', namespace: 'shop' },
      spec: { podSelector: {}, ingress },
    });
    const ask = () => askFrom(far, 'web-2', ['web-0.nginx:80', 'web-0.nginx:81:2']);
    await expect.poll(ask, WAIT).toEqual(['web-0', 'silence']);
  });
});
