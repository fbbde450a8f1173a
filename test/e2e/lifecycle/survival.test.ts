// The server is killed with kill -9 and started again: no acknowledged write is lost, pods keep
// running untouched, and work resumes where it was. It also tests a graceful shutdown.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import type { Container } from '../../../src/core/api/generated/types.ts';
import { runCommand } from '../support/kubectl.ts';
import { leftovers } from '../support/leftovers.ts';
import { IDLE, pod, shell, WEB_SCRIPT, webSet } from '../support/manifests.ts';
import {
  describeWithPods,
  isRunning,
  makeDataDirectory,
  ordinal,
  ordinalWords,
  TestServer,
} from '../support/server.ts';
import { until } from '../support/until.ts';

/** Per pod: uid, container id, restarts. */
const IDENTITY =
  '{range .items[*]}{.metadata.name} {.metadata.uid} {.status.containerStatuses[0].containerID} ' +
  '{.status.containerStatuses[0].restartCount}{"\\n"}{end}';

const identities = async (server: TestServer) => await server.field('pods', IDENTITY);

/**
 * Pids, as the host has them, of processes whose environment has POD_NAME, with their start times.
 */
function processesOf(server: TestServer): string[] {
  return leftovers(server.dataDir)
    .map((line) => line.split(' ')[0] ?? '')
    .filter((pid) => read(`/proc/${pid}/environ`).includes('POD_NAME='))
    .filter((pid) => read(`/proc/${pid}/cmdline`).startsWith('sh\0-c\0'))
    .map((pid) => `${pid} ${read(`/proc/${pid}/stat`).split(' ')[21] ?? ''}`)
    .sort();
}

function read(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

const isReady = async (server: TestServer, replicas: number) =>
  await server.untilField('statefulset web', '{.status.readyReplicas}/{.status.replicas}', {
    is: `${replicas}/${replicas}`,
  });

describeWithPods('kill -9 of a server in the foreground', () => {
  const server = new TestServer();
  beforeAll(async () => {
    await server.start();
    await server.apply(webSet(2, WEB_SCRIPT));
    await isReady(server, 2);
  });
  afterAll(async () => {
    await server.dispose();
  });

  test('pods keep running and are adopted by the next server, with the same pid and no restart', async () => {
    const before = { objects: await identities(server), processes: processesOf(server) };
    expect(before.processes).toHaveLength(2);
    for (const victim of ['server', 'launcher'] as const) {
      await server.kill(victim === 'server' ? undefined : server.launcher?.pid);
      expect(processesOf(server)).toEqual(before.processes);
      await server.start();
      await isReady(server, 2);
      expect(await identities(server)).toBe(before.objects);
      expect(processesOf(server)).toEqual(before.processes);
    }
    expect((await server.run(['exec', 'web-0', '--', 'true'])).code).toBe(0);
    expect(await server.kubectl('logs', 'web-0')).toBe('web-0 runs\n');
  });

  test('a pod whose process dies while there is no server is started again', async () => {
    const [first = ''] = processesOf(server);
    await server.kill();
    process.kill(Number(first.split(' ')[0]), 'SIGKILL');
    await server.start();
    await until('one of them was started again', async () => {
      const restarts = '{.items[*].status.containerStatuses[0].restartCount}';
      return /^(0 1|1 0)$/.test(await server.field('pods', restarts));
    });
    await isReady(server, 2);
  });

  test('scaling resumes where it was', async () => {
    await server.kubectl('scale', 'statefulset', 'web', '--replicas=4');
    await until('web-2 is on its way', async () => {
      return (await server.run(['get', 'pod', 'web-2'])).code === 0;
    });
    await server.kill();
    await server.start();
    await isReady(server, 4);
    await server.kubectl('scale', 'statefulset', 'web', '--replicas=1');
    await server.kill();
    await server.start();
    await isReady(server, 1);
    await until('web-0 alone is left', async () => {
      return (await server.kubectl('get', 'pods', '-o', 'name')) === 'pod/web-0\n';
    });
    expect(await server.kubectl('get', 'pvc', '-o', 'name')).toContain('/www-web-3\n');
  });

  test('no acknowledged write is lost', async () => {
    let acknowledged = -1;
    const writing = (async () => {
      for (let index = 0; ; index++) {
        const data = { index: `${index}` };
        const configMap = {
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { name: `w${index}` },
          data,
        };
        const { code } = await server.run(['create', '-f', '-'], {
          stdin: JSON.stringify(configMap),
        });
        if (code !== 0) return;
        acknowledged = index;
      }
    })();
    await until('some writes are acknowledged', () => acknowledged >= 5);
    await server.kill();
    await writing;
    await server.start();
    const names = (await server.kubectl('get', 'configmaps', '-o', 'name')).split('\n');
    for (let index = 0; index <= acknowledged; index++) {
      expect(names).toContain(`configmap/w${index}`);
    }
    expect(await server.field(`configmap w${acknowledged}`, '{.data.index}')).toBe(
      `${acknowledged}`,
    );
  });
});

describeWithPods('a detached server', () => {
  let server: TestServer;
  let shared: string;
  beforeEach(async () => {
    shared = mkdtempSync(join(tmpdir(), 'ordinal-shared-'));
    server = new TestServer('--detach');
    await server.start();
  });
  afterEach(async () => {
    rmSync(shared, { recursive: true, force: true });
    await server.dispose();
  });

  /** A pod that notes its end on a host path, where the test sees it. */
  const noting = (more: Partial<Container> = {}) => {
    const volumeMounts = [{ name: 'host', mountPath: '/host' }];
    const script = `trap "echo term >>/host/log; exit 0" TERM; echo up >>/host/log; ${IDLE}`;
    return pod('noting', shell(script, { volumeMounts, ...more }), {
      volumes: [{ name: 'host', hostPath: { path: shared } }],
    });
  };
  const log = () => read(join(shared, 'log'));

  test('down stops pods gracefully and keeps the data; up starts them again', async () => {
    expect((await ordinal(['status', '--data-dir', server.dataDir])).stdout).toContain(
      'nodes       1\nvolumes     ',
    );
    await server.apply(noting());
    await until('the pod runs', () => log() === 'up\n');
    expect(await server.down()).toMatchObject({ code: 0, stdout: 'ordinal stopped\n' });
    expect(log()).toBe('up\nterm\n');
    await until('nothing is left', () => leftovers(server.dataDir).length === 0);
    expect((await ordinal(['status', '--data-dir', server.dataDir])).code).toBe(3);
    expect((await server.down()).stdout).toBe('ordinal was not running\n');
    await server.start();
    await until('the pod runs again', () => log() === 'up\nterm\nup\n');
    await server.kubectl('wait', '--for=condition=Ready', 'pod/noting', '--timeout=20s');
    const wiped = await server.down('--wipe');
    expect(wiped).toMatchObject({ code: 0, stdout: 'ordinal stopped; its data was deleted\n' });
    expect(existsSync(server.dataDir)).toBe(false);
  });

  test.each(['down', 'kill -9 and down'])(
    'a job continues after %s, without a failure',
    async (how) => {
      const policies = ['Never', 'OnFailure'];
      const jobs = policies.map((restartPolicy) => {
        const name = restartPolicy.toLowerCase();
        // Only the second time it ends by itself.
        const script = `echo up >>/host/${name}; [ $(wc -l </host/${name}) = 2 ] || exec sleep 1000`;
        const container = shell(script, { volumeMounts: [{ name: 'host', mountPath: '/host' }] });
        const { spec } = pod(name, container, {
          restartPolicy,
          terminationGracePeriodSeconds: 1,
          volumes: [{ name: 'host', hostPath: { path: shared } }],
        });
        const metadata = { name };
        return {
          apiVersion: 'batch/v1',
          kind: 'Job',
          metadata,
          spec: { backoffLimit: 0, template: { spec } },
        };
      });
      await server.apply({ apiVersion: 'v1', kind: 'List', items: jobs });
      await until('both run', () =>
        ['never', 'onfailure'].every((name) => existsSync(join(shared, name))),
      );
      if (how !== 'down') await server.kill();
      expect(await server.down()).toMatchObject({ code: 0 });
      await server.start();
      await server.kubectl('wait', '--for=condition=Complete', 'job', '--all', '--timeout=30s');
      expect(await server.field('jobs', '{.items[*].status.failed}')).toBe('');
    },
  );

  test('down runs preStop hooks and keeps to the grace period of each pod', async () => {
    const preStop = { exec: { command: ['sh', '-c', 'echo preStop >>/host/log'] } };
    await server.apply(noting({ lifecycle: { preStop } }));
    const stubborn = shell(`trap "" TERM; ${IDLE}`);
    await server.apply(pod('stubborn', stubborn, { terminationGracePeriodSeconds: 1 }));
    await server.kubectl('wait', '--for=condition=Ready', 'pod/stubborn', '--timeout=20s');
    await until('the pod runs', () => log() === 'up\n');
    const beforeMs = performance.now();
    expect((await server.down()).code).toBe(0);
    expect(log()).toBe('up\npreStop\nterm\n');
    // Less than the grace period of a pod that names none.
    expect(performance.now() - beforeMs).toBeLessThan(25_000);
  });

  test('down after kill -9 ends the pods that were left, gracefully', async () => {
    await server.apply(noting());
    await until('the pod runs', () => log() === 'up\n');
    const { pid } = server.ready;
    await server.kill();
    expect(isRunning(pid)).toBe(false);
    const { stdout } = await ordinal(['status', '--data-dir', server.dataDir]);
    expect(stdout).toContain('the last server was killed');
    expect(leftovers(server.dataDir)).not.toEqual([]);
    expect((await server.down()).code).toBe(0);
    expect(log()).toBe('up\nterm\n');
    expect(leftovers(server.dataDir)).toEqual([]);
  });
});

describeWithPods('a server whose output nobody reads any more', () => {
  const dataDirectory = makeDataDirectory();
  afterAll(() => rmSync(dataDirectory, { recursive: true, force: true }));

  test.each(['0', '1'])('the server keeps running, with %s nodes', async (nodes) => {
    const here = ['--data-dir', join(dataDirectory, nodes)];
    const up = ['up', ...here, '--port', '0', '--nodes', nodes, '--log-level', 'debug'];
    const ended = runCommand(['sh', '-c', '"$@" 2>&1 | true', '', ...ordinalWords, ...up], {});
    try {
      await until('it answers', async () => (await ordinal(['status', ...here])).code === 0);
    } finally {
      expect(await ordinal(['down', ...here])).toMatchObject({ code: 0 });
    }
    expect(await ended).toMatchObject({ code: 0 });
  });
});
