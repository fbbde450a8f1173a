// NetworkPolicies between real pods, on a machine that is the test's own.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { missingTools } from '../../../src/cluster/node/runtime/command-runner.ts';
import { PodsOfMachine, users } from '../support/egress-pods.ts';
import { pod } from '../support/manifests.ts';
import {
  describeUnless,
  describeWithKubectl,
  noPods,
  ordinalWords,
  TestServer,
} from '../support/server.ts';
import { until } from '../support/until.ts';

const ANSWER = `
for (const port of [8080, 8081]) {
  require('node:net').createServer((socket) => socket.on('error', () => {}).end()).listen(port);
}
const udp = require('node:dgram').createSocket('udp4').bind(8080);
udp.on('message', (data, { port, address }) => udp.send(data, port, address));`;

/**
 * Tries all targets (`host:port`, `host:port:udp`) at once, and prints those that answer. It waits
 * for the ones before `/` however long they take; by then the others have had the same time.
 */
const REACH = `
const words = process.argv.slice(1);
const expected = words.slice(0, words.indexOf('/'));
const reached = new Set();
const end = () => { console.log(words.filter((word) => reached.has(word)).join(' ')); process.exit(); };
const check = () => expected.every((word) => reached.has(word)) && setTimeout(end, 300);
for (const word of words.filter((one) => one !== '/')) {
  const [host, port, udp] = word.split(':');
  const done = () => { reached.add(word); check(); };
  const ask = () => {
    if (!udp) return require('node:net').connect(Number(port), host, done).on('error', () => {});
    const socket = require('node:dgram').createSocket('udp4').on('error', () => {});
    socket.on('message', done).send('?', Number(port), host);
  };
  ask();
  setInterval(() => reached.has(word) || ask(), 500);
}
check();
setTimeout(end, 20000);`;

const OUTSIDE = '198.51.100.7';
const noNft =
  missingTools(['nft']).length > 0 ? 'nft is not installed (package nftables)' : undefined;

const policy = (name: string, spec: object) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name },
  spec: { podSelector: {}, ...spec },
});
const named = (name: string) => ({ matchLabels: { pod: name } });
const NOTE = String.raw`{.metadata.annotations.ordinal\.dev/not-enforced}`;

const service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'db' },
  spec: {
    selector: { pod: 'db' },
    ports: [
      { name: 'sql', port: 5432, targetPort: 8080 },
      { name: 'admin', port: 81, targetPort: 8081 },
      { name: 'udp', port: 5432, targetPort: 8080, protocol: 'UDP' },
    ],
  },
};

describeUnless(noPods ?? noNft, 'NetworkPolicies', () => {
  // The user with the fewest privileges. The test of kernel-policies.ts runs as the current user.
  describe.each(users.slice(-1))('of a server that runs as %s', (_name, user) => {
    const pods = new PodsOfMachine('--nodes', '2');
    const { server } = pods;
    let db = '';
    let virtual = '';
    const reach = (open: string[], closed: string[]) => [
      process.execPath,
      '--eval',
      REACH,
      '--',
      ...open,
      '/',
      ...closed,
    ];
    /** The rules follow the API a moment later. */
    const untilOnly = async (from: string, open: string[], closed: string[]) => {
      let seen = '';
      const look = async () => (seen = (await pods.exec(reach(open, closed), from)).trim());
      await until(
        `${from} reaches only ${open.join()}`,
        async () => (await look()) === open.join(' '),
        {
          show: () => `reached: ${seen}`,
        },
      );
    };

    beforeAll(async () => {
      await pods.start(user);
      await server.apply(service);
      await server.apply(policy('wall', { podSelector: named('db') }));
      const container = {
        name: 'main',
        image: 'host',
        command: [process.execPath, '--eval', ANSWER],
        ports: [{ name: 'sql', containerPort: 8080 }],
        // No rule allows the node.
        readinessProbe: { tcpSocket: { port: 8081 }, periodSeconds: 1 },
      };
      await Promise.all([
        pods.run('db', { containers: [container], nodeName: 'ordinal-1' }),
        pods.run('web', { nodeName: 'ordinal-0' }),
      ]);
      db = await server.field('pod/db', '{.status.podIP}');
      virtual = await server.field('svc/db', '{.spec.clusterIP}');
    });
    afterAll(() => pods.stop());

    test('allow only the selected pods and ports, also through a Service', async () => {
      const ports = [{ port: 'sql' }, { protocol: 'UDP', port: 8000, endPort: 8080 }];
      const ingress = [{ from: [{ podSelector: named('web') }], ports }];
      await server.apply(policy('web-to-db', { podSelector: named('db'), ingress }));
      const ways = [`${db}:8080`, 'db:5432', 'db:5432:udp'];
      await untilOnly('web', ways, [`${db}:8081`, 'db:81']);
      await untilOnly('out', [`${OUTSIDE}:80`], ways);
      await untilOnly('db', [`${virtual}:81`], []);
      expect(await server.field('netpol/wall', NOTE)).toBe('');
    });

    test('do not block pods with hostNetwork, even on another node', async () => {
      await pods.run('agent', { nodeName: 'ordinal-1', hostNetwork: true });
      await untilOnly('agent', [`${db}:8081`, `${virtual}:81`], []);
    });

    test('`why --to` names the policies that allow or deny a connection', async () => {
      const why = async (from: string) => {
        const words = ['why', `pod/${from}`, '--to', 'svc/db:5432'];
        const argv = [...words, '--kubeconfig', server.ready.kubeconfig];
        const { stdout, stderr } = await pods.machine.run([...ordinalWords, ...argv]);
        return stdout + stderr;
      };
      expect(await why('web'))
        .toBe(`pod/web in default → svc/db:5432: NetworkPolicies allow the connection
  to pod/db at port 8080
    egress   no policy isolates web
    ingress  allowed by the NetworkPolicy default/web-to-db
`);
      expect(await why('out')).toMatch(
        /NetworkPolicies block the connection[^]*db is isolated by .* default\/wall/,
      );
    });

    test('do not reopen traffic that `break` has cut, and are still enforced after healing', async () => {
      const ordinal = (...words: string[]) =>
        pods.machine.run([...ordinalWords, ...words, '--kubeconfig', server.ready.kubeconfig]);
      await ordinal('break', 'node/ordinal-1', '--cut');
      await untilOnly('web', [`${OUTSIDE}:80`], [`${db}:8080`]);
      const { stdout } = await ordinal('why', 'pod/web', '--to', 'pod/db:8080');
      expect(stdout).toContain('node ordinal-1 is partitioned');
      await ordinal('mend', 'node/ordinal-1');
      await untilOnly('web', [`${db}:8080`, 'db:5432'], [`${db}:8081`]);
    });

    test('apply to a new pod from its first moment, including egress rules', async () => {
      const dns = {
        namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } },
        podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } },
      };
      const ipBlock = { cidr: '198.51.100.0/24', except: ['198.51.100.48/28'] };
      const egress = [{ to: [dns] }, { to: [{ ipBlock }], ports: [{ port: 80 }, { port: 53 }] }];
      const command = reach(
        ['nas.test:80'],
        [`${OUTSIDE}:7`, `${OUTSIDE}:7:udp`, '198.51.100.53:53', '10.96.0.1:443'],
      );
      const items = [
        policy('kept-in', { podSelector: named('new'), policyTypes: ['Egress'], egress }),
        pod('new', { name: 'main', image: 'host', command }, { restartPolicy: 'Never' }),
      ];
      await server.apply({ apiVersion: 'v1', kind: 'List', items });
      await server.untilField('pod/new', '{.status.phase}', { is: 'Succeeded' });
      expect(await server.kubectl('logs', 'new')).toBe('nas.test:80\n');
    });

    test('stay enforced while the server is down, and are updated by the next server', async () => {
      // It asks as soon as the server has gone, when nobody could exec.
      const untilAway = `require('node:net').connect(443, '10.96.0.1').on('error', () => {})
        .on('close', () => { ${REACH} }).resume().on('connect', () => console.log('waits'));`;
      const targets = [`${OUTSIDE}:80`, '/', `${virtual}:5432`, `${db}:8080`];
      const command = [process.execPath, '--eval', untilAway, '--', ...targets];
      await server.apply(
        pod('late', { name: 'main', image: 'host', command }, { restartPolicy: 'Never' }),
      );
      await until('it waits', async () => (await server.run(['logs', 'late'])).stdout !== '');
      await server.kill();
      await server.start();
      await server.untilField('pod/late', '{.status.phase}', { is: 'Succeeded' });
      expect(await server.kubectl('logs', 'late')).toBe(`waits\n${OUTSIDE}:80\n`);
      await server.kubectl('label', 'pod', 'out', 'pod=web', '--overwrite');
      await untilOnly('out', ['db:5432'], ['db:81']);
      await server.kubectl('delete', 'netpol', '--all');
      await untilOnly('out', ['db:81'], []);
    });
  });
});

describeWithKubectl('NetworkPolicies where pods are plain processes', () => {
  test('NetworkPolicies report that they are not enforced for plain processes', async () => {
    const server = await new TestServer('--detach', '--runtime', 'process').start();
    try {
      const stdin = JSON.stringify(policy('wall', {}));
      const { stderr } = await server.run(['apply', '-f', '-'], { stdin });
      expect(stderr).toMatch(
        /NetworkPolicies are not enforced in this cluster: pods run as plain processes/,
      );
      await server.untilField('netpol/wall', NOTE, { is: /plain processes/ });
    } finally {
      await server.dispose();
    }
  });
});
