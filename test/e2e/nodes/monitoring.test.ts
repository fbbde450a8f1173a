// What charts for monitoring and logging look for on a node, asked from real pods.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { PodsOfMachine, users } from '../support/egress-pods.ts';
import { shell } from '../support/manifests.ts';
import { describeUnless, noPods, ordinalWords } from '../support/server.ts';
import { until } from '../support/until.ts';

/** Prints status and body of a URL, asked with the pod's token and CA. */
const SCRAPE = `
process.chdir('/var/run/secrets/kubernetes.io/serviceaccount');
const read = require('node:fs').readFileSync;
const [url, who] = process.argv.slice(1);
const headers = who === 'nobody' ? {} : { authorization: 'Bearer ' + read('token') };
require('node:https').get(url, { ca: read('ca.crt'), headers }, (reply) => {
  console.log(reply.statusCode);
  reply.pipe(process.stdout);
}).on('error', ({ code }) => console.log(code));`;

/** Answers with its own name and who has asked. */
const AGENT = `
require('node:net').createServer((socket) =>
  socket.on('error', () => {}).end(require('node:os').hostname() + ' ' + socket.remoteAddress),
).listen(9177, process.env.ADDRESS);`;

/** Asks agents one after the other. */
const CONNECT = `(async () => { for (const target of process.argv.slice(1)) {
  const [host, port = 9177] = target.split(':');
  const socket = require('node:net').connect({ host, port, timeout: 3000 });
  socket.on('timeout', () => socket.destroy({ code: 'silent' }));
  console.log(await require('node:stream/consumers').text(socket).catch(({ code }) => code));
} })()`;

const agent = (nodeName: string, address: object) => ({
  nodeName,
  hostNetwork: true,
  dnsPolicy: 'ClusterFirstWithHostNet',
  containers: [
    {
      name: 'main',
      image: 'host',
      command: [process.execPath, '--eval', AGENT],
      env: [{ name: 'ADDRESS', ...address }],
      readinessProbe: { tcpSocket: { port: 9177 }, periodSeconds: 1 },
    },
  ],
});

const FIRST = '10.244.0.1';
const SECOND = '10.244.1.1';

describeUnless(noPods, 'what monitoring looks for', () => {
  describe.each(users.slice(-1))('on a server that runs as %s', (_name, user) => {
    const pods = new PodsOfMachine('--nodes', '2');
    const { server } = pods;
    const scrape = (url: string, { from = 'out', who = '' } = {}) =>
      pods.exec([process.execPath, '--eval', SCRAPE, url, who], from);
    const ordinal = (...words: string[]) =>
      pods.machine.run([...ordinalWords, ...words, '--kubeconfig', server.ready.kubeconfig]);

    beforeAll(async () => {
      await pods.start(user);
      const main = {
        ...shell('echo hello; exec sleep infinity'),
        readinessProbe: { exec: { command: ['true'] } },
      };
      await Promise.all([
        pods.run('db', { nodeName: 'ordinal-1', containers: [main] }),
        pods.run('web', { nodeName: 'ordinal-0' }),
        pods.run('agent-0', agent('ordinal-0', { value: '0.0.0.0' })),
        pods.run(
          'agent-1',
          agent('ordinal-1', { valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } }),
        ),
      ]);
    });
    afterAll(() => pods.stop());

    test('port 10250 answers authorized clients, with a certificate for the node', async () => {
      const at = `https://${SECOND}:10250`;
      expect(await scrape(`${at}/metrics`, { who: 'nobody' })).toMatch(/^401/);
      expect(await scrape(`${at}/metrics`)).toMatch(/^403\n.*"nodes\/metrics"/);
      await server.kubectl(
        'create',
        'clusterrole',
        'scrape',
        '--verb=get',
        '--resource=nodes/metrics',
      );
      await server.kubectl(
        'create',
        'clusterrolebinding',
        'scrape',
        '--clusterrole=scrape',
        '--serviceaccount=default:default',
      );
      const figures = await scrape(`${at}/metrics/cadvisor`);
      const labels = 'container="main",id="/kubepods/.+",image="host",name=".{64}",.*pod="db"';
      expect(figures).toMatch(new RegExp(`^container_memory_rss\\{${labels}\\} [1-9]`, 'm'));
      expect(figures).toMatch(/^container_network_receive_bytes_total\{.*pod="db"\} \d/m);
      expect(figures).not.toContain('pod="web"');
      expect(await scrape(`${at}/metrics/probes`)).toMatch(
        /pod="db".*"Readiness",result="successful"\} [1-9]/,
      );
      expect(await scrape(`https://${FIRST}:10250/metrics/resource`)).toContain('pod="web"');
      expect(await scrape(`${at}/containerLogs/default/db/main`)).toMatch(/^403/);
      expect(await scrape(`${at}/metrics`, { from: 'agent-1' })).toContain('node="ordinal-1"');
    });

    test("a node's /var/log has the container logs of its pods, until those pods are deleted", async () => {
      const volumes = [{ name: 'log', hostPath: { path: '/var/log' } }];
      const volumeMounts = [{ name: 'log', mountPath: '/var/log', readOnly: true }];
      const containers = [{ ...shell('exec sleep infinity'), volumeMounts }];
      await pods.run('collector', { nodeName: 'ordinal-1', volumes, containers });
      await pods.run('short', { nodeName: 'ordinal-1' });
      const run = (script: string) => pods.exec(['sh', '-c', script], 'collector');
      const id = await server.field('pod/db', '{.status.containerStatuses[0].containerID}');
      const uid = await server.field('pod/db', '{.metadata.uid}');
      const link = `/var/log/containers/db_default_main-${id.replace(/.*\//, '')}.log`;
      expect(await run(`readlink ${link}`)).toBe(`/var/log/pods/default_db_${uid}/main/0.log\n`);
      expect(await run(`cat ${link}`)).toMatch(/^\S+Z stdout F hello\n$/);
      const list = () => run('ls /var/log/pods /var/log/containers');
      expect((await list()).match(/short_|web_/g)).toEqual(['short_', 'short_']);
      await server.kubectl('delete', 'pod', 'short');
      await until('its logs are gone', async () => !(await list()).includes('short_'));
    });

    test('pods with hostNetwork listen on the address of their own node, and Services reach them there', async () => {
      const web = await server.field('pod/web', '{.status.podIP}');
      expect(await pods.exec([process.execPath, '--eval', CONNECT, FIRST, SECOND], 'web')).toBe(
        `ordinal-0 ${web}\nordinal-1 ${web}\n`,
      );
      await server.kubectl('expose', 'pod', 'agent-0', '--port=9177', '--type=NodePort');
      await server.kubectl('expose', 'pod', 'agent-1', '--port=9177');
      const nodePort = await server.field('svc/agent-0', '{.spec.ports[0].nodePort}');
      const targets = ['agent-0', 'agent-1', `${SECOND}:${nodePort}`];
      let seen = '';
      const look = async () =>
        (seen = await pods.exec([process.execPath, '--eval', CONNECT, ...targets], 'agent-1'));
      await until(
        'Services lead there',
        async () => /^ordinal-0 .*\nordinal-1 .*\nordinal-0 /.test(await look()),
        { show: () => seen },
      );
      expect(await pods.exec([process.execPath, '--eval', CONNECT, '127.0.0.1'], 'agent-1')).toBe(
        'ECONNREFUSED\n',
      );
    });

    test("a partitioned node's address and kubelet port are unreachable until the node is healed", async () => {
      const reach = (from: string) =>
        pods.exec([process.execPath, '--eval', CONNECT, SECOND], from);
      await ordinal('break', 'node/ordinal-1', '--cut');
      expect(await reach('web')).toBe('silent\n');
      await ordinal('mend', 'node/ordinal-1');
      await until('it answers', async () => (await reach('web')).startsWith('ordinal-1'));
      await until('so does its port', async () =>
        (await scrape(`https://${SECOND}:10250/metrics`, { from: 'web' })).startsWith('200'),
      );
    });

    test('the Service kube-dns exists, and the first node has the control-plane role', async () => {
      expect(await pods.addressOf('kube-dns.kube-system.svc.cluster.local')).toBe('10.96.0.10');
      const selector = '--selector=node-role.kubernetes.io/control-plane';
      expect(await server.kubectl('get', 'nodes', selector, '-o', 'name')).toBe('node/ordinal-0\n');
    });

    test('the APIService of metrics-server can be created, and built-in metrics serve until it answers', async () => {
      const service = { name: 'metrics-server', namespace: 'kube-system' };
      const priorities = { groupPriorityMinimum: 100, versionPriority: 100 };
      const stdin = JSON.stringify({
        apiVersion: 'apiregistration.k8s.io/v1',
        kind: 'APIService',
        metadata: { name: 'v1beta1.metrics.k8s.io' },
        spec: { group: 'metrics.k8s.io', version: 'v1beta1', service, ...priorities },
      });
      expect(await server.run(['create', '-f', '-'], { stdin })).toMatchObject({ stderr: '' });
      expect(await server.kubectl('top', 'pod', 'web')).toMatch(/^web +\d+m/m);
    });

    test('a restarted container sees an optional Secret that was created in the meantime', async () => {
      const volumes = [{ name: 'key', secret: { secretName: 'late', optional: true } }];
      const volumeMounts = [{ name: 'key', mountPath: '/key' }];
      const script =
        'cat /key/word 2>&1 && echo && exec sleep infinity; until [ -e /tmp/go ]; do sleep 0.1; done';
      await pods.run('patient', { volumes, containers: [{ ...shell(script), volumeMounts }] });
      await server.kubectl('create', 'secret', 'generic', 'late', '--from-literal=word=there');
      await pods.exec(['touch', '/tmp/go'], 'patient');
      await server.untilField('pod/patient', '{.status.containerStatuses[0].restartCount}', {
        is: '1',
      });
      let log = '';
      await until(
        'it has looked',
        async () => (log = (await server.run(['logs', 'patient'])).stdout) !== '',
      );
      expect(log).toBe('there\n');
    });
  });
});
