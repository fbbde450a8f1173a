// Nodes, autoscalers, definitions, what all pods have in common, and a namespace as a whole.
import { describe, expect, test } from 'vitest';
import { buildNode } from '../../../cluster/controllers/scheduler/plan/cluster.fixture.ts';
import type * as types from '../../../core/api/generated/types.ts';
import { explainNamespace, explainObject, worstFirst } from './explain-any.ts';
import { buildFacts, warningAbout } from './facts.fixture.ts';
import { build, CRASHED, podNamed, secondsAgo, textAbout, verdictOn } from './objects.fixture.ts';

const condition = (type: string, status: string, more: object = {}) => ({ type, status, ...more });

describe('a pod', () => {
  const ports = [{ containerPort: 8080, name: 'web' }];
  const probe = { httpGet: { port: 80 } };

  test('that has crashed is still reported as using a PVC that is being deleted', () => {
    const pod = podNamed('a', { status: CRASHED });
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
    const metadata = { name: 'data', namespace: 'shop', deletionTimestamp: secondsAgo(5) };
    const claims = [{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata } as const];
    const pods = [{ ...pod, spec: { containers: [], ...pod.spec, volumes } }];
    expect(JSON.stringify(explainNamespace(buildFacts({ pods, claims })))).toContain(
      'PVC data is being deleted, but is still in use by a',
    );
  });

  test('whose probe checks an undeclared port is explained with the ports that the container declares', () => {
    const pod = podNamed('a', { container: { ports, readinessProbe: probe }, status: {} });
    const text = (said: string) =>
      textAbout(pod, {
        events: [warningAbout(pod, 'Unhealthy', `Readiness probe failed: ${said}`)],
      });
    expect(text('connection refused')).toContain(
      'it checks port 80, but the container declares 8080 (web)',
    );
    expect(text('HTTP probe failed with statuscode: 500')).not.toContain('8080');
  });

  test('that is killed by its liveness probe is not reported as crashed', () => {
    const status = { state: { terminated: { exitCode: 137 } } };
    const pod = podNamed('a', { container: { ports, livenessProbe: probe }, status });
    const events = [
      warningAbout(pod, 'Unhealthy', 'Liveness probe failed: connection refused'),
      warningAbout(pod, 'Killing', 'Container c failed liveness probe, will be restarted'),
    ];
    expect(textAbout(pod, { events })).toContain(
      'was killed because its liveness probe failed (GET / on port 80): it checks port 80',
    );
  });

  test.each([
    [25, true],
    [2, false],
    [200, false],
  ])(
    'that exits with 1 after %i s is blamed on an old liveness probe event only if the timing fits: %s',
    (run, is) => {
      const terminated = { exitCode: 1, startedAt: secondsAgo(run), finishedAt: secondsAgo(0) };
      const status = { state: { terminated } };
      const pod = podNamed('a', { container: { livenessProbe: probe }, status });
      const events = [
        warningAbout(pod, 'Unhealthy', 'Liveness probe failed: connection refused'),
        warningAbout(pod, 'Killing', 'Container c failed liveness probe, will be restarted'),
      ].map((event) => ({ ...event, lastTimestamp: secondsAgo(600) }));
      expect(textAbout(pod, { events }).includes('liveness probe')).toBe(is);
    },
  );

  test('whose probe prints a table is explained with the rows of that table', () => {
    const pod = podNamed('a', { container: { readinessProbe: probe }, status: {} });
    const said = 'Readiness probe failed: Key     Value\n---     -----\nSealed  true\n';
    const events = [warningAbout(pod, 'Unhealthy', said)];
    expect(textAbout(pod, { events })).toContain('Key Value; Sealed true');
  });

  test('is degraded if it is ready but has just restarted after a crash', () => {
    const since = (seconds: number) => {
      const state = { running: { startedAt: secondsAgo(seconds) } };
      return podNamed('a', {
        status: { ready: true, restartCount: 4, state, lastState: CRASHED.state },
      });
    };
    expect(verdictOn(since(2))).toBe('degraded: ContainerRestarts');
    expect(verdictOn(since(600))).toBe('well');
  });

  test('with several volumes is explained with the volume that is full', () => {
    const names = ['data', 'wal'];
    const spec = {
      volumes: names.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
    };
    const container = { volumeMounts: names.map((name) => ({ name, mountPath: `/${name}` })) };
    const status = { phase: 'Bound', capacity: { storage: '1Gi' } };
    const claims = names.map((name) =>
      build<types.PersistentVolumeClaim>('PersistentVolumeClaim', name, { status }),
    );
    const fills = new Map([
      ['shop/data', { capacityBytes: 2 ** 30, availableBytes: 2 ** 25 }],
      ['shop/wal', { capacityBytes: 2 ** 30, availableBytes: 4096 }],
    ]);
    const running = podNamed('a', { spec });
    expect(verdictOn(running, { claims, fills })).toBe('degraded: VolumeFull');
    expect(textAbout(running, { claims, fills })).toMatch(/PVC wal is full[^]*expand \S+wal 2Gi/);
    const logs = new Map([['shop/a/c', '/wal/7: No space left on device']]);
    const crashed = podNamed('a', { spec, container, status: CRASHED });
    expect(textAbout(crashed, { claims, logs })).toMatch(
      /PVC wal could not be measured[^]*expand \S+wal 2Gi/,
    );
  });
});

describe('a node', () => {
  const node = (...conditions: types.NodeCondition[]) => ({
    ...buildNode('a'),
    status: { conditions },
  });
  const pods = [podNamed('web-0')];

  test.each([
    ['well', buildNode('a')],
    ['down: NodeLost', node(condition('Ready', 'Unknown'))],
    ['down: NodeNotReady', node()],
    ['degraded: DiskPressure', node(condition('Ready', 'True'), condition('DiskPressure', 'True'))],
  ])('gets the verdict "%s" from its conditions', (verdict, object) => {
    expect(verdictOn(object, { pods })).toBe(verdict);
  });

  test('that is cordoned is explained with the PDB that blocks its drain', () => {
    const cordoned = buildNode('a', { spec: { unschedulable: true } });
    const budget = (namespace: string) =>
      build<types.PodDisruptionBudget>('PodDisruptionBudget', 'all', {
        metadata: { namespace },
        spec: { selector: {} },
      });
    expect(verdictOn(cordoned, { pods, budgets: [budget('shop')] })).toBe(
      'degraded: Cordoned, BudgetSpent',
    );
    expect(verdictOn(cordoned, { pods, budgets: [budget('other')] })).toBe('degraded: Cordoned');
  });
});

test.each([
  ['well', condition('ScalingActive', 'True')],
  [
    'down: TargetMissing',
    condition('AbleToScale', 'False', { message: 'deployments "api" not found' }),
  ],
  ['down: NoRequest', condition('ScalingActive', 'False', { message: 'missing request for cpu' })],
  ['down: NoMetrics', condition('ScalingActive', 'False', { message: 'unable to fetch metrics' })],
  ['down: ScalingDisabled', condition('ScalingActive', 'False', { reason: 'ScalingDisabled' })],
  ['degraded: AtMaximum', condition('ScalingLimited', 'True', { reason: 'TooManyReplicas' })],
  [
    'waiting: ScaleDownStabilized',
    condition('AbleToScale', 'True', { reason: 'ScaleDownStabilized' }),
  ],
])('a HorizontalPodAutoscaler gets the verdict "%s" from its conditions', (verdict, said) => {
  const spec = { maxReplicas: 3, scaleTargetRef: { kind: 'Deployment', name: 'api' } };
  expect(
    verdictOn(build('HorizontalPodAutoscaler', 'api', { spec, status: { conditions: [said] } })),
  ).toBe(verdict);
});

test('an autoscaler at its maximum points to the unready member that blocks its set', () => {
  const scaler = build('HorizontalPodAutoscaler', 'db', {
    spec: { maxReplicas: 5, scaleTargetRef: { kind: 'StatefulSet', name: 'db' } },
    status: { conditions: [condition('ScalingLimited', 'True', { reason: 'TooManyReplicas' })] },
  });
  const spec = { replicas: 5, podManagementPolicy: 'OrderedReady' };
  const sets = [build('StatefulSet', 'db', { spec, status: { replicas: 2, readyReplicas: 1 } })];
  expect(verdictOn(scaler, { sets })).toBe('degraded: TargetWaitsForMember');
});

test.each([
  ['nothing else', {}, {}, true],
  ['a volume', { volumeName: 'disk' }, {}, false],
  ['a data source', { dataSource: { kind: 'VolumeSnapshot', name: 'old' } }, {}, false],
  ['a restore', {}, { 'ordinal.dev/restoring': 'nightly' }, false],
  ['a migration', {}, { 'apps.ordinal.dev/next-of': 'db' }, false],
])(
  "a Pending PVC with another class than its template's, and with %s, is deleted only if it is empty",
  (_, more, annotations, isDeleted) => {
    const volumeClaimTemplates = [
      { metadata: { name: 'data' }, spec: { storageClassName: 'new' } },
    ];
    const sets = [
      build('StatefulSet', 'db', { spec: { selector: {}, template: {}, volumeClaimTemplates } }),
    ];
    const claim = build('PersistentVolumeClaim', 'data-db-0', {
      metadata: { annotations },
      spec: { storageClassName: 'old', ...more },
      status: { phase: 'Pending' },
    });
    const { waits } = explainObject(
      claim,
      buildFacts({ sets, claims: [claim], storageClasses: [] }),
    )!;
    expect(JSON.stringify(waits).includes('"delete"')).toBe(isDeleted);
  },
);

const established = { conditions: [condition('Established', 'True')] };
const conversion = { webhook: { clientConfig: { service: { namespace: 'shop', name: 'hook' } } } };

test.each([
  ['well', { status: established }],
  ['down: NameTaken', { status: { conditions: [condition('NamesAccepted', 'False')] } }],
  ['down: NoVersionServed', { status: established, spec: { versions: [] } }],
  [
    'degraded: ObjectsRemain',
    { status: established, metadata: { deletionTimestamp: secondsAgo(9) } },
  ],
  ['degraded: WebhookFails', { status: established, spec: { conversion } }],
])('a CRD gets the verdict "%s" from its status and its conversion webhook', (verdict, parts) => {
  const own = 'spec' in parts ? parts.spec : {};
  const spec = { names: { kind: 'Foo' }, versions: [{ name: 'v1', served: true }], ...own };
  expect(
    verdictOn(build('CustomResourceDefinition', 'foos.x.dev', { ...parts, spec }), {
      services: [],
    }),
  ).toBe(verdict);
});

test('an object of an unsupported kind has no explanation', () => {
  expect(explainObject(build('ConfigMap', 'a'), buildFacts())).toBeUndefined();
});

test('the problems of a namespace are reported, each cause once and the worst first', () => {
  const deployments = ['fine', 'half', 'dead'].map((name) =>
    build<types.Deployment>('Deployment', name),
  );
  const [fine, half, dead] = deployments as [types.Deployment, types.Deployment, types.Deployment];
  const pods = [
    podNamed('a', { owner: fine }),
    podNamed('b', { owner: half }),
    podNamed('c', { owner: half, status: CRASHED }),
    podNamed('d', { owner: dead, status: CRASHED, labels: { app: 'dead' } }),
    podNamed('lone', { status: CRASHED }),
  ];
  const services = [
    build<types.Service>('Service', 'dead', { spec: { selector: { app: 'dead' } } }),
  ];
  const told = worstFirst(explainNamespace(buildFacts({ pods, deployments, services })));
  expect(
    told.map(({ object, waits }) => `${object} ${waits.map(({ reason }) => reason).join()}`),
  ).toEqual([
    'Deployment/dead ContainerCrashes',
    'Pod/lone ContainerCrashes',
    'Service/dead NoPodReady',
    'Deployment/half ContainerCrashes',
  ]);
});

test('an init container that keeps failing is reported as crashing, also while it runs', () => {
  const lastState = { terminated: { exitCode: 127, message: 'awk: not found' } };
  const podAfter = (restartCount: number) => {
    const pod = podNamed('db-0', { phase: 'Pending', status: { state: { waiting: {} } } });
    const init = { name: 'init', ready: false, restartCount, state: { running: {} }, lastState };
    return { ...pod, status: { ...pod.status, initContainerStatuses: [init] } };
  };
  expect(textAbout(podAfter(3))).toContain(
    'exited with code 127: awk: not found, restarted 3 times',
  );
  expect(textAbout(podAfter(1))).toContain('init container init has not finished');
});

test('the Jobs of a backup or a restore are reported only if their pod does not run', () => {
  const template = { spec: { readinessGates: [{ conditionType: 'ordinal.dev/never-ready' }] } };
  const jobs = Object.entries({ lock: 0, copy: 1, stuck: 1 }).map(([name, parallelism]) =>
    build<types.Job>('Job', name, { spec: { parallelism, template } }),
  );
  const pods = [
    podNamed('copy-a', { owner: jobs[1]!, status: {} }),
    podNamed('stuck-a', { owner: jobs[2]!, status: {}, phase: 'Pending' }),
  ];
  const told = explainNamespace(buildFacts({ pods, jobs }));
  expect(told.map(({ object }) => object)).toEqual(['Job/stuck']);
});
