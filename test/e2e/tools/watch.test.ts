// `ordinal watch` against a control plane without nodes, through a line that the test can cut.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { pods, services, statefulSets } from '../../../src/core/api/resources.ts';
import { startControlPlane, type ControlPlane } from '../../../src/testing.ts';
import { follow } from '../support/kubectl.ts';
import { ordinal, ordinalWords } from '../support/server.ts';
import { until } from '../support/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'ordinal-watch-'));
const env = { KUBECONFIG: join(folder, 'kubeconfig') };
const namespace = 'default';
let plane: ControlPlane;

const sockets = new Set<Socket>();
let isCut = false;
const line = createServer((near) => {
  if (isCut) return void near.destroy();
  const far = connect(Number(new URL(plane.server).port), '127.0.0.1');
  near.pipe(far).pipe(near);
  for (const socket of [near, far]) sockets.add(socket.on('error', () => {}));
});

function cut(): void {
  isCut = true;
  for (const socket of sockets) socket.destroy();
  onTestFinished(() => void (isCut = false));
}

beforeAll(async () => {
  plane = await startControlPlane();
  await new Promise<void>((resolve) => line.listen(0, '127.0.0.1', resolve));
  const { port } = line.address() as AddressInfo;
  writeFileSync(
    env.KUBECONFIG,
    plane.kubeconfig.replace(plane.server, `https://127.0.0.1:${port}`),
  );
});

afterAll(async () => {
  for (const socket of sockets) socket.destroy();
  line.close();
  await plane.stop();
  rmSync(folder, { recursive: true });
});

async function watching(...words: string[]) {
  const following = follow([...ordinalWords, 'watch', ...words], env);
  onTestFinished(() => following.stop());
  const says = (text: string) =>
    until(text, () => following.output().includes(text), {
      seconds: 60,
      show: () => following.output(),
    });
  await says('until Ctrl-C');
  return { following, says };
}

function createSet(name: string) {
  const labels = { app: name };
  return plane.client.resource(statefulSets).create({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name, namespace },
    spec: {
      replicas: 3,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'none' }] } },
    },
  });
}

const report = (name: string, status: object) =>
  plane.client
    .resource(pods)
    .patch({ name, namespace, subresource: 'status' }, { type: 'merge', body: { status } });

test("watch reports a set's progress and problems, survives a lost connection, and ends on Ctrl-C", async () => {
  const { following, says } = await watching();
  await createSet('web');
  await says('web-1 will not be created until web-0 is ready');
  await says('web-0 was created');

  cut();
  await says('! the connection to the cluster was lost');
  await report('web-0', { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] });
  isCut = false;
  await says('the cluster is reachable again');
  await says('web-2 will not be created until web-1 is ready');
  await says('web-1 was created');

  await plane.client.resource(services).create({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'front', namespace },
    spec: { selector: { app: 'nobody' }, ports: [{ port: 80 }] },
  });
  await says('! service front: its selector app=nobody matches no pod');
  await report('web-1', { phase: 'Failed', message: 'a\u001B[2J\nb' });
  await says('web-1 has failed: a\\x1b[2J b');

  following.child.kill('SIGINT');
  await following.ended;
  expect(following.child.exitCode).toBe(0);
  expect(following.output().match(/\d {3}web-0 is ready/g)).toHaveLength(1);
}, 180_000);

test('watch of one object reports only it and its pods, also as JSON', async () => {
  const { following, says } = await watching('sts/db', '-o', 'json');
  await createSet('other');
  await createSet('db');
  await says('db-0 was created');
  const lines = following.output().split('\n').slice(0, -1);
  expect(
    lines.filter((candidate) => candidate.startsWith('{')).map((one) => JSON.parse(one)),
  ).toContainEqual(
    expect.objectContaining({ object: 'Pod/db-0', reason: 'Made', owners: ['StatefulSet/db'] }),
  );
  expect(following.output()).not.toContain('other');
}, 120_000);

test('watch also reports problems that existed before it started', async () => {
  await plane.client.resource(services).create({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'early', namespace },
    spec: { selector: { app: 'late' }, ports: [{ port: 80 }] },
  });
  const { following, says } = await watching('svc/early');
  await says('! service early: its selector app=late matches no pod');
  expect(following.output()).not.toContain('was created');
}, 120_000);

test('a cluster that does not answer at the start is an error', async () => {
  cut();
  const { code, stderr } = await ordinal(['watch'], { env });
  expect([code, stderr]).toEqual([1, expect.stringContaining('127.0.0.1')]);
});
