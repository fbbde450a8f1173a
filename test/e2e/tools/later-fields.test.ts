// Pod fields of Kubernetes 1.38 work in pods, and no command drops a field that it does not know.
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { request as secureRequest } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openCluster } from '../../../src/index.ts';
import { shell } from '../support/manifests.ts';
import { describeWithPods, isRootless, ordinal, TestServer } from '../support/server.ts';

const labels = { app: 'db' };
const setOf = (container: object, volumes: object[] = []) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db' },
  spec: {
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: {
        volumes,
        containers: [
          shell('trap exit TERM; sleep 86400 & wait', {
            volumeMounts: [{ name: 'data' }, ...volumes].map((volume) => {
              const { name } = volume as { name: string };
              return { name, mountPath: `/${name}` };
            }),
            ...container,
          }),
        ],
      },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '50Mi' } } },
      },
    ],
  },
});

/** Serves a cluster of the future, whose built-in kinds call `workingDir` `futureField`. */
function serveFuture(cluster: TestServer): Server {
  const { server, ca, token } = openCluster({ kubeconfig: cluster.ready.kubeconfig }).connection;
  const { hostname: host, port } = new URL(server);
  const target = { host, port: Number(port), ca };
  const headersOf = ({ headers }: IncomingMessage) => {
    const {
      'accept-encoding': _encoding,
      'content-length': _length,
      host: _host,
      ...rest
    } = headers;
    return { ...rest, authorization: `Bearer ${token as string}` };
  };
  const front = createServer((request, response) => {
    const { method, url: path = '' } = request;
    const renamed = (body: string, from: string, to: string) =>
      path.includes('ordinalsets') ? body : body.replaceAll(`"${from}":`, `"${to}":`);
    const onward = secureRequest(
      { ...target, method, path, headers: headersOf(request) },
      (answer) => {
        response.writeHead(answer.statusCode ?? 500, {
          'content-type': answer.headers['content-type'] ?? '',
        });
        response.on('close', () => answer.destroy()).flushHeaders();
        if (path.includes('watch=')) answer.pipe(response);
        else
          void text(answer).then((body) =>
            response.end(renamed(body, 'workingDir', 'futureField')),
          );
      },
    );
    void text(request).then((body) => {
      const sent = renamed(body, 'futureField', 'workingDir');
      onward.setHeader('content-length', Buffer.byteLength(sent)).end(sent);
    });
  });
  return front.on('upgrade', (request, socket) => {
    const lines = Object.entries({ ...headersOf(request), host }).map(
      (pair) => `${pair.join(': ')}\r\n`,
    );
    const back = connect(target).on('error', () => socket.destroy());
    back.write(`${request.method} ${request.url} HTTP/1.1\r\n${lines.join('')}\r\n`);
    socket
      .on('error', () => back.destroy())
      .pipe(back)
      .pipe(socket);
  });
}

describeWithPods('later pod fields', () => {
  const late = new TestServer('--detach', '--name', 'late', '--emulated-version', '1.38');
  const early = new TestServer('--detach', '--name', 'early');
  const fronts: Server[] = [];
  const fileOf = (name: string) => join(late.ready.kubeconfig, '..', name);
  const run = (context: string, namespace: string, ...words: string[]) => {
    const place = ['--kubeconfig', fileOf('contexts'), '--context', context, '-n', namespace];
    return ordinal([...words, ...place], { env: late.environment, timeoutMs: 240_000 });
  };
  const succeed = async (...args: Parameters<typeof run>) => {
    const outcome = await run(...args);
    expect(outcome.code, outcome.stderr).toBe(0);
  };
  const install = async (context: string, namespace: string, set: object) => {
    writeFileSync(fileOf('set.json'), JSON.stringify(set));
    await late.kubectl('create', 'namespace', namespace);
    await late.kubectl(
      'create',
      'secret',
      'generic',
      'key',
      '--from-literal=a=1',
      '--from-literal=b=2',
      '-n',
      namespace,
    );
    await succeed(context, namespace, 'apply', '-f', fileOf('set.json'), '--wait');
  };

  beforeAll(async () => {
    await Promise.all([late.start(), early.start()]);
    const entries = { clusters: [] as object[], users: [] as object[], contexts: [] as object[] };
    const add = (name: string, cluster: object, user: object) => {
      entries.clusters.push({ name, cluster });
      entries.users.push({ name, user });
      entries.contexts.push({ name, context: { cluster: name, user: name } });
    };
    for (const [name, cluster] of Object.entries({ late, early })) {
      const {
        server,
        ca = '',
        token,
      } = openCluster({ kubeconfig: cluster.ready.kubeconfig }).connection;
      add(name, { server, 'certificate-authority-data': btoa(String(ca)) }, { token });
      const front = serveFuture(cluster);
      fronts.push(front);
      await new Promise<void>((resolve) => front.listen(0, '127.0.0.1', resolve));
      add(
        `future-${name}`,
        { server: `http://127.0.0.1:${(front.address() as AddressInfo).port}` },
        {},
      );
    }
    writeFileSync(
      fileOf('contexts'),
      JSON.stringify({ apiVersion: 'v1', kind: 'Config', ...entries }),
    );
  });
  afterAll(async () => {
    for (const front of fronts) front.close().closeAllConnections();
    await Promise.all([late.dispose(), early.dispose()]);
  });

  test('the fields of 1.38 work in both kinds of sets, and 1.36 rejects them', async () => {
    const items = [
      { key: 'a', path: 'a' },
      { key: 'b', path: 'b', user: 1001 },
    ];
    const set = setOf({}, [
      { name: 'key', secret: { secretName: 'key', defaultUser: 999, items } },
      { name: 'scratch', emptyDir: { mode: 0o1750 } },
    ]);
    await install('late', 'now', set);
    await succeed('late', 'now', 'adopt', 'sts/db');
    await succeed('late', 'now', 'delete', 'pod/db-0');
    await late.kubectl('wait', 'pod/db-0', '--for=create', '--for=condition=Ready', '-n', 'now');
    const inPod = (script: string) =>
      late.kubectl('exec', 'db-0', '-n', 'now', '--', 'sh', '-c', script);
    expect(await inPod('stat -c %a /scratch')).toBe('1750\n');
    if (!isRootless) expect(await inPod('stat -Lc %u /key/a /key/b')).toBe('999\n1001\n');
    const refused = await run('early', 'default', 'apply', '-f', fileOf('set.json'));
    expect(refused.stderr).toMatch(/unknown field .*defaultUser/);
    await expect(early.kubectl('apply', '--server-side', '-f', fileOf('set.json'))).rejects.toThrow(
      'field not declared in schema',
    );
  });

  test('a field of the future is kept, or the command refuses before it changes anything', async () => {
    const fieldIn = (cluster: TestServer) =>
      cluster.field('sts/db', '{.spec.template.spec.containers[0].workingDir}', '-n', 'soon');
    await install('future-late', 'soon', setOf({ futureField: '/data' }));
    expect(await fieldIn(late)).toBe('/data');

    const adopted = await run('future-late', 'soon', 'adopt', 'sts/db');
    expect(adopted.stderr).toMatch(/was not changed.*futureField/);
    expect(await late.kubectl('get', 'oset', '-n', 'soon', '-o', 'name')).toBe('');

    const expanded = await run('future-late', 'soon', 'expand', 'sts/db', '60Mi', '--timeout=5s');
    expect(expanded.stdout, expanded.stderr).toContain('has 60Mi in its claim template');
    expect(await fieldIn(late)).toBe('/data');

    const backups = `${fileOf('backups')}/`;
    await succeed('future-late', 'soon', 'backup', backups, 'sts/db');
    const restored = await run('early', 'soon', 'restore', backups);
    expect(restored.stderr).toMatch(/nothing was changed.*would lose .*futureField/);
    const moved = await run('future-late', 'soon', 'move', 'sts/db', '--to', 'early');
    expect(moved.stderr).toMatch(/would lose .*futureField/);
    expect(await early.kubectl('get', 'namespaces', '-o', 'name')).not.toContain('soon');

    await succeed('future-late', 'soon', 'move', 'sts/db', '--to', 'future-early');
    expect(await fieldIn(early)).toBe('/data');
    await succeed(
      'future-early',
      'soon',
      'restore',
      backups,
      '--new-namespace',
      'copy',
      '--isolated',
    );
    const copy = await early.kubectl('get', 'sts/db', '-n', 'copy', '-o', 'yaml');
    expect(copy).toContain('workingDir: /data');
  }, 600_000);
});
