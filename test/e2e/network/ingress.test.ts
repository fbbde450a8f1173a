// Ingresses and Gateways from a machine that is the test's own, where ports 80 and 443 are free.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { users } from '../support/egress-pods.ts';
import { pod } from '../support/manifests.ts';
import { describeWithPods, ordinalWords, TestServer } from '../support/server.ts';
import { TestMachine } from '../support/test-machine.ts';
import { until } from '../support/until.ts';

const ANSWER = `require('node:http').createServer((asked, answer) => answer.end('web ' + asked.url)).listen(8000)`;

/** Prints the answer to a URL at 127.0.0.1, whose CA is in the file. */
const ASK = `
const [url, ca] = process.argv.slice(1);
const lookup = (_name, _options, done) => done(null, [{ address: '127.0.0.1', family: 4 }]);
require('node:' + url.split(':')[0])
  .get(url, { lookup, ca: require('node:fs').readFileSync(ca) }, (answer) => answer.pipe(process.stdout))
  .on('error', ({ code }) => console.log(code));`;

const WEB = `
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 81, targetPort: 8000 }] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: closed }
spec: { podSelector: {} }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  tls: [{ secretName: absent }]
  rules:
    - host: web.localhost
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 81 } } } }]
`;

const GATEWAY = `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: front }
spec: { gatewayClassName: ordinal, listeners: [{ name: http, port: 7000, protocol: HTTP }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: shop }
spec:
  parentRefs: [{ name: front }]
  rules:
    - matches: [{ path: { value: /old } }]
      filters: [{ type: URLRewrite, urlRewrite: { path: { type: ReplacePrefixMatch, replacePrefixMatch: /new } } }]
      backendRefs: [{ name: web, port: 81 }]
`;

const PORTS = '{.status.loadBalancer.ingress[0].ports[*].port}';

describeWithPods('ingress', () => {
  describe.each([
    { runtime: 'sandbox', user: [], ports: [80, 443] },
    {
      runtime: 'process',
      user: users.at(-1)?.[1] ?? [],
      ports: users.length > 1 ? [8080, 8443] : [80, 443],
    },
  ])(
    'an Ingress is served with the $runtime runtime at $ports',
    ({ runtime, user, ports: [http = 0, https] }) => {
      const machine = new TestMachine();
      const server = new TestServer('--detach', '--runtime', runtime);
      const ordinal = (...words: string[]) =>
        server.runWith(ordinalWords[0] ?? '', [...ordinalWords.slice(1), ...words]);
      const ask = async (url: string) =>
        (await machine.run([process.execPath, '--eval', ASK, url, `${server.dataDir}/pki/ca.crt`]))
          .stdout;
      const answers = (url: string, expected: string) =>
        until(`${url} answers`, async () => (await ask(url)) === expected, {
          show: () => server.log,
        });

      beforeAll(async () => {
        await machine.start();
        Object.assign(server, { prefix: machine.enter, serverPrefix: user });
        await server.start();
        const main = { name: 'main', image: 'host', command: [process.execPath, '--eval', ANSWER] };
        await server.apply(pod('web', main, { terminationGracePeriodSeconds: 0 }));
        await server.kubectl('label', 'pod', 'web', 'app=web');
      });
      afterAll(async () => {
        await server.dispose();
        await machine.stop();
      });

      test('the first Ingress opens the ports, and its pod answers regardless of NetworkPolicies', async () => {
        expect(await ask(`http://web.localhost:${http}`)).toBe('ECONNREFUSED\n');
        await server.apply(WEB);
        await server.untilField('ingress web', PORTS, { is: `${http} ${https}` });
        await answers(`http://web.localhost:${http}/a`, 'web /a');
        expect(await ask(`https://web.localhost:${https}/b`)).toBe('web /b');
        const { stdout } = await ordinal(
          'status',
          '--data-dir',
          server.dataDir,
          '--output',
          'json',
        );
        expect(JSON.parse(stdout)).toMatchObject({ httpPort: http, httpsPort: https });
        expect((await ordinal('why', 'ingress/web')).stdout).toContain(
          'the Secret absent does not exist',
        );
      });

      test('a Gateway answers both at its own address and at the shared ingress port', async () => {
        await server.apply(GATEWAY);
        const own = await server.untilField('gateway front', '{.status.addresses[0].value}', {
          is: /^127/,
        });
        await answers(`http://${own}:7000/old/a`, 'web /new/a');
        expect(await ask(`http://shop.localhost:${http}/old`)).toBe('web /new');
      });

      test('a third-party ingress controller can take over the ports and become the default class', async () => {
        await server.apply({
          apiVersion: 'networking.k8s.io/v1',
          kind: 'IngressClass',
          metadata: {
            name: 'theirs',
            annotations: { 'ingressclass.kubernetes.io/is-default-class': 'true' },
          },
          spec: { controller: 'example.com/theirs' },
        });
        await server.untilField(
          'ingressclass ordinal',
          '{.metadata.name}{.metadata.annotations.ingressclass\\.kubernetes\\.io/is-default-class}',
          { is: 'ordinal' },
        );
        const command = [
          process.execPath,
          '--eval',
          ANSWER.replace('web', 'theirs').replace('8000', `${http}`),
        ];
        const main = {
          name: 'main',
          image: 'host',
          command,
          ports: [{ containerPort: http, hostPort: http }],
        };
        await server.apply(pod('theirs', main, { terminationGracePeriodSeconds: 0 }));
        await answers(`http://web.localhost:${http}/`, 'theirs /');
        const [moved] = (await server.field('ingress web', PORTS)).split(' ');
        expect(await ask(`http://web.localhost:${moved}/`)).toBe('web /');
      });
    },
  );

  test('--http-port opens the port at startup, and a second server cannot use the same port', async () => {
    const server = await new TestServer('--detach', '--http-port=0').start();
    const { httpPort } = server.ready as { httpPort?: number };
    const { status } = await fetch(`http://127.0.0.1:${httpPort}`);
    const second = new TestServer(`--http-port=${httpPort}`);
    const complaint = await second.start().catch(String);
    await Promise.all([server.dispose(), second.dispose()]);
    expect([status, complaint]).toEqual([404, expect.stringContaining(`:${httpPort} is in use`)]);
  });
});
