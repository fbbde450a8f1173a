import { describe, expect, it } from 'vitest';
import { buildNode } from '../../../../cluster/controllers/scheduler/plan/cluster.fixture.ts';
import type { ContainerStatus, Node, Pod } from '../../../../core/api/generated/types.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { buildSet, NOW_MS } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { writeReasons, writeStep } from '../../written.ts';
import { buildFacts, memberOf, warningAbout } from '../facts.fixture.ts';
import { logKey, type ClusterFacts } from '../facts.ts';
import { explainPod } from './explain-pod.ts';

const set = buildSet();

function explain(pod: Pod, parts: Partial<ClusterFacts> = {}) {
  return writeReasons(explainPod(pod, buildFacts({ pods: [pod], ...parts })), writeStep);
}

/** A pod whose container is so. */
function podWith(status: Partial<ContainerStatus>, waiting?: { reason: string; message?: string }) {
  const container = { name: 'c', image: 'nginx', imageID: '', ready: false, restartCount: 0 };
  const state = waiting ? { state: { waiting } } : {};
  return memberOf(set, 0, {
    state: 'unready',
    status: { containerStatuses: [{ ...container, ...state, ...status }] },
  });
}

describe('containers', () => {
  it.each([
    [
      { reason: 'ImagePullBackOff', message: 'Back-off pulling image "nginx": ErrImagePull: gone' },
      ['ImageNotPulled', 'image nginx cannot be pulled: gone'],
    ],
    [
      { reason: 'CreateContainerConfigError', message: 'secret "login" not found' },
      ['ConfigMissing', 'the secret login does not exist'],
    ],
    [
      { reason: 'CreateContainerError', message: 'no such user' },
      ['ContainerRefused', 'container c cannot be created: no such user'],
    ],
    [{ reason: 'ContainerCreating' }, ['ContainerStarting', 'container c is starting']],
  ])('that are waiting are explained by their waiting reason: %s', (waiting, [reason, message]) => {
    expect(explain(podWith({}, waiting))).toMatchObject([{ reason, message }]);
  });

  it.each([
    ['cannot reach example.com: the DNS lookup failed', 'network, DNS and proxy'],
    ['failed to authorize: dial tcp: lookup example.com: no such host', 'network, DNS and proxy'],
    ['tls: x509: certificate signed by unknown authority', 'CA certificate'],
    ['429 Too Many Requests', 'rate limit'],
    ['no match for platform in manifest: not found', "node's platform"],
    ['pull access denied', 'add imagePullSecrets'],
    ['example.com/a:1: not found', 'the tag'],
  ])('whose pull fails with "%s" keep that cause, and get its advice', (cause, advice) => {
    const message = `${'before '.repeat(30)}\n${cause}${' after'.repeat(30)}`;
    const [reason] = explain(podWith({}, { reason: 'ErrImagePull', message }));
    expect(reason?.message).toContain(cause);
    expect(reason?.opens[0]?.how).toContain(advice);
  });

  it('that fail because the node runs plain processes get advice to run doctor', () => {
    const pod = podWith({}, { reason: 'CreateContainerConfigError', message: 'needs `command`' });
    const conditions = [
      { type: 'Ready', status: 'True' },
      { type: 'ordinal.dev/SandboxAvailable', status: 'False' },
    ];
    const node = buildNode(pod.spec?.nodeName ?? '');
    const nodes = [{ ...node, status: { ...node.status, conditions } }];
    expect(explain(pod, { nodes: [node] })[0]?.opens).toHaveLength(1);
    expect(explain(pod, { nodes })[0]?.opens.at(-1)).toMatchObject({
      how: expect.stringContaining('plain processes') as string,
      commands: ['ordinal doctor'],
    });
  });

  it('in back-off are explained with the cause from the event if the status lacks it', () => {
    const pod = podWith(
      {},
      { reason: 'ImagePullBackOff', message: 'Back-off pulling image "nginx"' },
    );
    const failed = 'Failed to pull image "nginx": manifest unknown';
    const events = [warningAbout(pod, 'Failed', failed), warningAbout(pod, 'Failed', 'Error: x')];
    expect(explain(pod, { events })[0]?.message).toBe(
      'image nginx cannot be pulled: manifest unknown',
    );
  });

  it('that were OOM-killed are reported as such, with the time of their next restart', () => {
    const finishedAt = formatTime(NOW_MS - 10_000);
    const message = 'back-off 1m20s restarting failed container=c';
    const lastState = { terminated: { exitCode: 137, reason: 'OOMKilled', finishedAt } };
    const pod = podWith({ lastState }, { reason: 'CrashLoopBackOff', message });
    const [crash] = explain(pod);
    expect(crash?.message).toContain('used more memory than its limit');
    expect(crash?.opensAt).toBe(formatTime(NOW_MS + 70_000));
  });

  it.each([
    [
      { reason: 'StartError', exitCode: 128, message: 'exec: "nod": executable file not found' },
      undefined,
      [
        'cannot be started: exec: "nod": executable file not found',
        'specify a command that exists in the image; see the events of the pod:',
      ],
    ],
    [
      { exitCode: 7 },
      'connecting\nno such table\n',
      ['exited with code 7: no such table', 'fix the error that makes the application exit'],
    ],
    [
      { exitCode: 1 },
      'could not write: No space left on device',
      ['exited with code 1: could not write', 'is full: free up space, or expand it'],
    ],
    [
      { exitCode: 1 },
      'failed to create fsnotify watcher: too many open files',
      ['exited with code 1', 'sysctl fs.inotify.max_user_instances=8192'],
    ],
    [
      { exitCode: 1 },
      'DETAIL:  Permissions should be u=rwx (0700).',
      ['exited with code 1', 'fsGroupChangePolicy: OnRootMismatch'],
    ],
    [
      { exitCode: 1 },
      'FATAL:  data directory "/data/pg" has wrong ownership',
      ['exited with code 1', 'change their owner with chown'],
    ],
    [
      { exitCode: 137, reason: 'OOMKilled' },
      undefined,
      ['its limit', 'raise resources.limits.memory'],
    ],
    [
      { exitCode: 0 },
      undefined,
      ['exited with code 0', 'the main process of the container must keep running'],
    ],
  ])(
    'that crash are reported with the cause and advice: %j %j',
    (terminated, log, [message = '', how = '']) => {
      const pod = podWith({ lastState: { terminated } }, { reason: 'CrashLoopBackOff' });
      const logs = new Map(log === undefined ? [] : [[logKey(pod, 'c'), log]]);
      const [crash] = explain(pod, { logs });
      expect(crash?.message).toContain(message);
      expect(crash?.opens[0]?.how).toContain(how);
    },
  );

  it('block the pod until they finish if they are init containers, or start if they are sidecars', () => {
    const running = { name: 'i', image: 'a', imageID: '', ready: true, restartCount: 0 };
    const status = {
      initContainerStatuses: [{ ...running, started: true, state: { running: {} } }],
    };
    const pod = (restartPolicy?: string) => {
      const init = { name: 'i', image: 'a', ...(restartPolicy ? { restartPolicy } : {}) };
      const spec = { containers: [], initContainers: [init] };
      return memberOf(set, 0, { state: 'unready', status, spec });
    };
    expect(explain(pod())).toMatchObject([{ reason: 'InitContainerRuns' }]);
    expect(explain(pod('Always'))).toMatchObject([{ reason: 'PodStarting' }]);
  });

  it("whose volume or probe fails are explained with the kubelet's message", () => {
    const waiting = podWith({}, { reason: 'ContainerCreating' });
    const mount = warningAbout(waiting, 'FailedMount', 'MountVolume.SetUp failed: no such disk');
    expect(explain(waiting, { events: [mount] })).toMatchObject([{ reason: 'PreparationFails' }]);
    const running = podWith({ started: true, state: { running: {} } });
    const probe = warningAbout(running, 'Unhealthy', 'Readiness probe failed: not yet');
    expect(explain(running, { events: [probe] })).toMatchObject([
      { message: 'the readiness probe of container c has not succeeded: not yet', byItself: false },
    ]);
  });
});

describe('nodes', () => {
  const withReady = (status: string): Node => ({
    ...buildNode('a'),
    status: { conditions: [{ type: 'Ready', status }] },
  });

  it('that are unreachable are the reason for a terminating pod, whatever its containers report', () => {
    const pod = memberOf(set, 0, { state: 'terminating' });
    expect(explain(pod, { nodes: [withReady('Unknown')] })).toMatchObject([
      { reason: 'NodeLost', byItself: false },
    ]);
    expect(explain(pod, { nodes: [withReady('Unknown')] })[0]?.message).toContain(
      'no second web-0 is started while this one may still be running',
    );
    expect(explain(pod, { nodes: [] })).toMatchObject([{ reason: 'NodeGone', byItself: true }]);
  });

  it("that are cordoned report a pod's eviction as blocked while its PDB allows no disruption", () => {
    const budget = {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { name: 'web', namespace: 'shop' },
      spec: { selector: { matchLabels: { app: 'web' } } },
      status: { disruptionsAllowed: 0, currentHealthy: 2, desiredHealthy: 2, expectedPods: 2 },
    };
    const nodes = [buildNode('a', { spec: { unschedulable: true } })];
    const pod = memberOf(set, 0);
    expect(explain(pod, { nodes, budgets: [budget] })).toMatchObject([{ reason: 'BudgetSpent' }]);
    expect(explain(pod, { nodes })).toEqual([]);
    expect(explain(pod, { budgets: [budget] })).toEqual([]);
  });
});

describe('an injected fault', () => {
  const since = formatTime(NOW_MS - 60_000);
  const broken = (by: string) => ({ annotations: { [`break.ordinal.dev/${by}`]: since } });

  it('is reported as the reason, with the command that heals it', () => {
    const node = buildNode('a');
    const cut = { ...node, metadata: { ...node.metadata, ...broken('cut') } };
    const pod = memberOf(set, 0, { state: 'unready' });
    const frozen = { ...pod, metadata: { ...pod.metadata, ...broken('freeze') } };
    const { namespace } = pod.metadata;
    expect(explain(pod, { nodes: [cut] })).toMatchObject([
      {
        message: 'its node a is cut off (an injected fault)',
        since,
        opens: [{ commands: ['ordinal heal node/a'] }],
      },
    ]);
    expect(explain(frozen)).toMatchObject([
      { opens: [{ commands: [`ordinal heal pod/web-0 -n ${namespace}`] }] },
    ]);
  });

  it("on a pod's volume is reported in addition to the other reasons", () => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
    const pod = memberOf(set, 0, { spec: { volumes } });
    const claim = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data', namespace: 'shop', ...broken('full') },
      status: { phase: 'Bound' },
    };
    expect(explain(pod, { claims: [claim] })).toMatchObject([
      { message: 'the volume of its PVC data is full (an injected fault)' },
    ]);
  });
});

describe('pods that have ended', () => {
  it.each([
    ['Job', 'its Job starts another pod'],
    ['ReplicaSet', 'its controller will replace it'],
    [undefined, 'will not be replaced'],
  ])(
    'are explained with their exit code and whether they are replaced (owner: %s)',
    (kind, how) => {
      const pod = podWith({ state: { terminated: { exitCode: 7 } } });
      const owner = { apiVersion: 'v1', kind: kind ?? '', name: 'a', uid: 'a', controller: true };
      const ended = {
        ...pod,
        metadata: { ...pod.metadata, ownerReferences: kind === undefined ? [] : [owner] },
        status: { ...pod.status, phase: 'Failed' },
      };
      const [end] = explain(ended);
      expect(end?.message).toBe('it has failed because container c exited with code 7');
      expect(end?.opens[0]?.how).toContain(how);
    },
  );
});

describe('pods that are deleted', () => {
  const dying = (parts: object, endMs: number) => {
    const pod = memberOf(set, 0, { state: 'terminating', status: { containerStatuses: [] } });
    const metadata = { ...pod.metadata, deletionTimestamp: formatTime(endMs), ...parts };
    return { ...pod, metadata };
  };

  it('are reported as stopping during the grace period, and later as held by a finalizer or as not gone', () => {
    const reasonOf = (pod: Pod) => explain(pod).map(({ reason }) => reason);
    expect(reasonOf(dying({}, NOW_MS + 20_000))).toEqual(['PodStops']);
    expect(reasonOf(dying({ finalizers: ['x.io/y'] }, NOW_MS))).toEqual(['Finalizer']);
    expect(reasonOf(dying({}, NOW_MS - 60_000))).toEqual(['PodNotGone']);
  });

  it('name the restore that blocks their deletion, and offer no command to bypass it', () => {
    const [reason] = explain(dying({ finalizers: ['ordinal.dev/restore'] }, NOW_MS + 20_000));
    expect(reason?.message).toContain('ordinal restore --ordinal');
    expect(reason?.opens.flatMap(({ commands }) => commands)).toEqual([]);
  });
});

describe('a Multi-Attach error', () => {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'shared' } }];
  const waiting = podWith({}, { reason: 'ContainerCreating' });
  const pod = { ...waiting, spec: { ...waiting.spec!, volumes } };
  const events = [warningAbout(pod, 'FailedAttachVolume', 'Multi-Attach error for volume "pv"')];

  it('names the pod that has the volume, and advises a claim template', () => {
    const holder = memberOf(set, 1, { spec: { nodeName: 'b', volumes } });
    const [reason] = explain(pod, { pods: [pod, holder], events });
    expect(reason?.message).toContain('node b, where pod web-1 has it');
    expect(reason?.opens[0]?.how).toContain('claim template');
  });

  it('points to the other node if no pod has the volume', () => {
    expect(explain(pod, { events })[0]?.opens[0]?.how).toContain('out-of-service');
  });
});
