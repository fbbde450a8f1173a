// Pods of images: from a real registry, with entry points as the official images have them.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  missingRegistryTools,
  startRegistryServer,
  type RegistryServer,
} from '../../../src/cluster/node/image/registry/testing/registry-server.ts';
import type { Container, PodSpec } from '../../../src/core/api/generated/types.ts';
import { issueServer, makeAuthority } from '../../../src/core/pki/certificate-authority.ts';
import { IDLE, pod } from '../support/manifests.ts';
import { nginx, OFFICIAL_PROGRAMS, postgres, redis } from '../support/official-images.ts';
import { describeUnless, isRootless, noPods, ordinal, TestServer } from '../support/server.ts';
import { TestImages, type TestImage } from '../support/test-images.ts';
import { until } from '../support/until.ts';

const missing = [
  ...missingRegistryTools(),
  ...OFFICIAL_PROGRAMS.filter((program) => !existsSync(program)),
];
const refusal = missing.length > 0 ? `these are not installed: ${missing.join(', ')}` : undefined;

const TELL = `#!/bin/sh
trap 'echo got USR1; exit 0' USR1
echo "args: $*"
echo "user: $(id -u):$(id -g) $(id -G)"
echo "place: $PWD $COLOR $HOME"
${IDLE}
`;

describeUnless(noPods ?? refusal, 'pods of images', () => {
  const server = new TestServer();
  let registry: RegistryServer;
  let images: TestImages;
  const container = (image: string, rest: Partial<Container> = {}): Container => {
    return {
      name: 'main',
      image: image.includes('/') ? image : `${registry.host}/${image}`,
      ...rest,
    };
  };
  /** A shell that is process 1 does not end when it is asked to. */
  const run = async (name: string, of: Container, spec: Partial<PodSpec> = {}) =>
    await server.apply(pod(name, of, { terminationGracePeriodSeconds: 1, ...spec }));
  const ready = async (name: string) =>
    await server.kubectl('wait', '--for=condition=Ready', `pod/${name}`, '--timeout=40s');
  const waiting = '{.status.containerStatuses[0].state.waiting.reason}';
  const untilWaiting = async (name: string, reason: string | RegExp) =>
    await server.untilField(`pod ${name}`, waiting, { is: reason, seconds: 60 });
  const events = async (name: string) =>
    await server.kubectl('get', 'events', '--field-selector', `involvedObject.name=${name}`);
  const untilEvent = async (name: string, pattern: RegExp) => {
    let seen = '';
    const look = async () => pattern.test((seen = await events(name)));
    await until(`an event of ${name} like ${pattern}`, look, { show: () => seen });
  };
  const untilLog = async (name: string, pattern: RegExp) => {
    let seen = '';
    const look = async () => pattern.test((seen = (await server.run(['logs', name])).stdout));
    await until(`a log of ${name} like ${pattern}`, look, { show: () => seen });
    return seen;
  };
  const image = async (...args: string[]) => {
    const [verb = '', ...rest] = args;
    return await ordinal(['image', verb, '--data-dir', server.dataDir, ...rest]);
  };

  beforeAll(async () => {
    registry = await startRegistryServer();
    images = new TestImages(registry.folder);
    await images.start();
    await images.build('tell', {
      files: { '/tell.sh': TELL },
      config: [
        ['entrypoint', '/tell.sh'],
        ['cmd', 'by'],
        ['cmd', 'default'],
        ['env', 'COLOR=blue'],
        ['user', 'app'],
        ['workingdir', '/srv/work'],
        ['stopsignal', 'SIGUSR1'],
      ],
    });
    await images.push('tell', registry, 'tell:1');
    await server.start();
  });
  afterAll(async () => {
    try {
      await server.dispose();
    } finally {
      await registry.stop();
    }
  });

  test("a container uses the image's entry point, arguments, environment, user and stop signal", async () => {
    await server.apply(pod('tell', container('tell:1')));
    const log = await untilLog('tell', /place/);
    expect(log).toBe(
      'args: by default\nuser: 1000:1000 1000 2000\nplace: /srv/work blue /home/app\n',
    );
    await untilEvent('tell', /Normal +Pulling .*Pulling image "127/);
    await untilEvent('tell', /Normal +Pulled .*Successfully pulled image .* Image size: \d+ bytes/);
    const id = await server.field('pod tell', '{.status.containerStatuses[0].imageID}');
    expect(id).toMatch(/^127\.0\.0\.1:\d+\/tell@sha256:[0-9a-f]{64}$/);
    const following = server.following('logs', '-f', 'tell');
    await until('the log is followed', () => following.output().includes('place'));
    await server.kubectl('delete', 'pod', 'tell', '--timeout=30s');
    expect(following.output()).toContain('got USR1');
    await following.stop();
  });

  test("the pod's command, arguments, user and working directory override those of the image", async () => {
    await run('says', container('tell:1', { args: ['by', 'pod'], workingDir: '/tmp' }), {
      securityContext: { runAsUser: 4321, runAsGroup: 5 },
    });
    const command = ['/bin/sh', '-c', 'echo "$@"; sleep 1000', 'sh', 'all mine'];
    await run('own', container('tell:1', { command }));
    expect(await untilLog('says', /place/)).toMatch(
      /^args: by pod\nuser: 4321:5 5\nplace: \/tmp blue /,
    );
    // With a command the arguments of the image do not count.
    expect(await untilLog('own', /mine/)).toBe('all mine\n');
    await untilEvent('own', /Pulled .*already present on machine/);
    await server.kubectl('delete', 'pod', 'says', 'own', '--wait=false');
  });

  test('a missing image gives ErrImagePull and ImagePullBackOff, and runs once it is pushed', async () => {
    await run('later', container('later:1'));
    await untilWaiting('later', /^(ErrImagePull|ImagePullBackOff)$/);
    await untilWaiting('later', 'ImagePullBackOff');
    await untilEvent('later', /Warning +Failed .*later:1: not found/);
    await untilEvent('later', /Normal +BackOff .*Back-off pulling image/);
    await images.push('tell', registry, 'later:1');
    await ready('later');
    await server.kubectl('delete', 'pod', 'later', '--wait=false');
  });

  test('a pod reports ErrImageNeverPull and InvalidImageName', async () => {
    await run('never', container('never:1', { imagePullPolicy: 'Never' }));
    await run('invalid', container('127.0.0.1/Upper:1'));
    await untilWaiting('never', 'ErrImageNeverPull');
    await untilWaiting('invalid', 'InvalidImageName');
    await server.kubectl('delete', 'pod', 'never', 'invalid', '--wait=false');
  });

  test("image: host, and an image that lacks the program, run the machine's program", async () => {
    const command = ['node', '-e', 'console.log("node runs"); setInterval(() => {}, 1000)'];
    await run('host', container('host', { image: 'host', command }));
    await images.push('tell', registry, 'lacks:1');
    await run('lacks', container('lacks:1', { command }));
    await untilLog('host', /node runs/);
    await untilLog('lacks', /node runs/);
    expect(await events('host')).not.toMatch(/Pulling|Warning/);
    await untilEvent('lacks', /Warning .*no program node/);
    // The image has not run by that.
    await run('lacks-too', container('lacks:1', { command }));
    await untilLog('lacks-too', /node runs/);
    await server.kubectl('delete', 'pod', 'host', 'lacks', 'lacks-too', '--wait=false');
  });

  test('a pod is in ImagePullBackOff if its image is missing and the machine lacks the program', async () => {
    await run('direct', container('helper:1', { command: ['/tell.sh'] }));
    await run('by-shell', container('helper:1', { command: ['sh', '-c', 'exec /tell.sh'] }));
    await untilWaiting('direct', 'ImagePullBackOff');
    await untilWaiting('by-shell', 'ImagePullBackOff');
    await server.kubectl('delete', 'pod', 'direct', 'by-shell', '--wait=false');
  });

  test('the example of version 0.1.0 runs without a network', async () => {
    const example = fileURLToPath(new URL('web-0.1.0.yaml', import.meta.url));
    await server.apply(readFileSync(example, 'utf8'));
    await server.kubectl('rollout', 'status', 'statefulset/web', '--timeout=90s');
    await untilEvent('web-0', /Warning .*no registry can be reached/);
    expect(await untilLog('web-0', /serving/)).toBe('serving\n');
    for (const args of [
      ['why', 'sts/web'],
      ['apply', '-f', example, '--wait'],
    ]) {
      const { stdout } = await ordinal([...args, '--kubeconfig', server.ready.kubeconfig]);
      expect(stdout).toMatch(/warning: the image \S+ is not used \(no registry.*image: host/);
    }
    await server.kubectl('delete', 'statefulset/web', '--wait=false');
  });

  test('a name that once ran as an image never falls back to host programs, even after the image is removed', async () => {
    const script = ['sh', '-c', 'echo from the image; sleep 1000'];
    await images.push('tell', registry, 'gone:1');
    await run('first', container('gone:1', { command: script }));
    await untilLog('first', /from the image/);
    expect((await image('rm', `${registry.host}/gone:1`)).stderr).toContain('in use by the pod');
    await server.kubectl('delete', 'pod', 'first', '--timeout=30s');
    expect((await image('rm', `${registry.host}/gone:1`)).code).toBe(0);
    await run('second', container('gone:1', { command: script, imagePullPolicy: 'Never' }));
    await untilWaiting('second', 'ErrImageNeverPull');
    await server.kubectl('delete', 'pod', 'second', '--wait=false');
  });

  test('an update from an image to a tag that does not exist never runs host programs', async () => {
    const labels = { app: 'cache' };
    const command = ['sh', '-c', `echo running; ${IDLE}`];
    const spec = {
      terminationGracePeriodSeconds: 1,
      containers: [container('tell:1', { command })],
    };
    await server.apply(
      JSON.stringify({
        apiVersion: 'apps/v1',
        kind: 'StatefulSet',
        metadata: { name: 'cache' },
        spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
      }),
    );
    await untilLog('cache-0', /running/);
    await server.kubectl('set', 'image', 'sts/cache', `main=${registry.host}/tell:99`);
    await untilWaiting('cache-0', /ErrImagePull|ImagePullBackOff/);
    await server.kubectl('set', 'image', 'sts/cache', 'main=host');
    await server.kubectl('delete', 'pod', 'cache-0');
    await untilLog('cache-0', /running/);
    await server.kubectl('delete', 'sts/cache', '--wait=false');
  });

  test('imagePullSecrets give access to a registry with its own CA certificate', async () => {
    const nowMs = Date.now();
    const authority = makeAuthority(nowMs, 'Test CA');
    const { certificate: cert, key } = issueServer(authority, { names: ['127.0.0.1'], nowMs });
    const locked = await startRegistryServer({ tls: { cert, key }, isPrivate: true });
    try {
      writeFileSync(join(server.dataDir, 'ca.pem'), authority.certificate);
      writeFileSync(
        join(server.dataDir, 'registries.yaml'),
        `configs: {"${locked.host}": {tls: {ca_file: ca.pem}}}`,
      );
      const name = await images.push('tell', locked, 'locked:1', 'me:geheim');
      const login = ['--docker-username=me', '--docker-password=geheim'];
      const place = `--docker-server=${locked.host}`;
      await server.kubectl('create', 'secret', 'docker-registry', 'login', place, ...login);
      await run('stranger', container(name));
      await untilEvent('stranger', /Warning +Failed .*authentication required/);
      await run('known', container(name), { imagePullSecrets: [{ name: 'login' }] });
      await ready('known');
      await server.kubectl('delete', 'pod', 'known', 'stranger', '--wait=false');
    } finally {
      await locked.stop();
    }
  });

  test('a container with imagePullPolicy Always restarts even if its registry is unreachable', async () => {
    const other = await startRegistryServer();
    const name = await images.push('tell', other, 'away:1');
    await run('away', container(name, { imagePullPolicy: 'Always' }));
    await ready('away');
    await other.stop();
    // The container may end before the command does, which is then killed with it.
    const { code } = await server.run(['exec', 'away', '--', 'kill', '-USR1', '1']);
    expect([0, 137]).toContain(code);
    const restarts = '{.status.containerStatuses[0].restartCount}';
    await server.untilField('pod away', restarts, { is: '1', seconds: 60 });
    await ready('away');
    await server.kubectl('delete', 'pod', 'away', '--wait=false');
  });

  test.skipIf(isRootless)(
    'server images that start as root and switch to their own user run correctly',
    async () => {
      const build = async (name: string, image: TestImage) => {
        await images.build(name, image);
        return container(await images.push(name, registry, `library/${name}:1`), { name });
      };
      const volumes = [{ name: 'data', emptyDir: {} }];
      const mounted = (mountPath: string) => ({ volumeMounts: [{ name: 'data', mountPath }] });
      await run('cache', { ...(await build('redis', redis)), ...mounted('/data') }, { volumes });
      await run('web', await build('nginx', nginx));
      const env = [{ name: 'POSTGRES_PASSWORD', value: 'geheim' }];
      const database = { ...(await build('postgres', postgres())), env };
      await run('db', { ...database, ...mounted('/var/lib/postgresql/data') }, { volumes });

      const exec = async (name: string, script: string) =>
        (await server.run(['exec', name, '--', 'sh', '-c', script])).stdout.trim();
      const untilSaid = async (name: string, script: string, text: string) =>
        await until(`${name} says ${text}`, async () => (await exec(name, script)) === text);
      await untilSaid('cache', 'redis-cli set a b && redis-cli save', 'OK\nOK');
      expect(await exec('cache', 'stat -c %U /data/dump.rdb /proc/1')).toBe('redis\nredis');
      await untilSaid('web', 'wget -qO- http://localhost/', 'welcome');
      expect(await untilLog('web', /GET/)).toContain('"GET / HTTP/1.1" 200 8');
      await untilLog('db', /ready to accept connections/);
      expect(await exec('db', 'stat -c "%U %a" $PGDATA /proc/1')).toBe(
        'postgres 700\npostgres 555',
      );
      await server.kubectl('delete', 'pod', 'cache', 'web', 'db', '--wait=false');
    },
  );

  test('the node lists its images, and `image ls` shows the pods that use them', async () => {
    await images.build('listed', { files: { '/listed': 'listed' }, config: [['cmd', 'top']] });
    const name = await images.push('listed', registry, 'listed:1');
    await run('user', container(name, { command: ['sleep', '1000'] }));
    await ready('user');
    const digest = await server.field('pod user', '{.status.containerStatuses[0].imageID}');
    await server.untilField('node ordinal-0', '{.status.images[*].names}', {
      is: new RegExp(`\\["${digest}","${name}"`),
    });
    const listed = JSON.parse((await image('ls', '--output', 'json')).stdout) as object[];
    expect(listed).toContainEqual(
      expect.objectContaining({
        names: expect.arrayContaining([name]) as string[],
        usedBy: ['default/user'],
      }),
    );
  });

  test('`up --images host`: no registry is asked, whatever the image', async () => {
    const other = new TestServer('--images', 'host');
    try {
      await other.start();
      await other.apply(
        pod('any', container('tell:1', { command: ['node', '-e', '0'] }), {
          restartPolicy: 'Never',
        }),
      );
      await other.untilField('pod any', '{.status.phase}', { is: 'Succeeded' });
      expect(await other.kubectl('get', 'events')).not.toMatch(/Pulling|Warning/);
    } finally {
      await other.dispose();
    }
  });
});
