import { describe, expect, it } from 'vitest';
import { deepFreeze } from '../../../../core/api/meta/object.ts';
import { LEAVING_ANNOTATION } from '../../../../core/api/ordinal/hook-marks.ts';
import { withDefaults } from '../../../../core/api/ordinal/ordinalset-defaults.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { buildSet, NOW_MS } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { noteText } from '../../published.ts';
import {
  buildFacts,
  commandsFor,
  memberOf,
  withObservedStatus,
  memberSummaryLines,
  warningAbout,
} from '../facts.fixture.ts';
import { explainSet } from './explain-set.ts';

const web = withObservedStatus(buildSet());
const members = (...states: ('ready' | 'unready')[]) =>
  states.map((state, ordinal) => memberOf(web, ordinal, { state }));

const crashing = {
  containerStatuses: [
    {
      name: 'c',
      image: 'nginx',
      imageID: '',
      ready: false,
      restartCount: 7,
      state: {
        waiting: {
          reason: 'CrashLoopBackOff',
          message: 'back-off 2m40s restarting failed container=c pod=web-2_shop(uid)',
        },
      },
      lastState: { terminated: { exitCode: 3, finishedAt: formatTime(NOW_MS - 60_000) } },
    },
  ],
};

describe('the Service of a set', () => {
  const service = (name: string, app: string) => {
    const metadata = { name, namespace: 'shop' };
    return { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: { app } } };
  };
  const pods = members('ready', 'ready', 'ready');
  const named = withObservedStatus(buildSet({ serviceName: 'ngins' }));
  const waits = (parts: Parameters<typeof buildFacts>[0]) =>
    explainSet(named, buildFacts(parts)).waits.map(({ message }) => message);

  it('that is misspelt is named, with the one that was probably meant', () => {
    const unready = members('unready');
    const services = [service('nginx', 'web'), service('api', 'api')];
    expect(waits({ pods: unready, services })[0]).toContain('Service ngins does not exist');
    expect(waits({ pods: unready, services })[0]).toContain('serviceName should be nginx');
    expect(waits({ pods, services: [service('ngins', 'web')] })).toEqual([]);
  });

  it('that has not been created is reported only when nothing else is wrong', () => {
    expect(waits({ pods, services: [] })).toHaveLength(1);
    expect(waits({ pods: members('unready'), services: [] })).toEqual([]);
    expect(waits({ pods })).toEqual([]); // nobody may read Services
  });
});

describe('members', () => {
  it('that are ready and up to date wait for nothing, and are reported together', () => {
    const pods = deepFreeze(members('ready', 'ready', 'ready'));
    const explained = explainSet(deepFreeze(web), buildFacts({ pods }));
    expect(memberSummaryLines(web, { pods })).toEqual(['web-0…2 ready']);
    expect(explained).toMatchObject({ summary: '3 of 3 ready', waits: [], isSettled: true });
  });

  it('are reported as waiting for the previous ordinal, which is reported with its own reason', () => {
    const pods = members('ready', 'unready');
    expect(memberSummaryLines(web, { pods })).toEqual([
      'web-0 ready',
      'web-1 not ready: PodStarting',
      'web-2 missing: EarlierSlot',
    ]);
  });

  it('that all wait for the same pod are reported in one line, even a thousand of them', () => {
    const set = withObservedStatus(buildSet({ replicas: 1000 }));
    const pods = [memberOf(set, 0, { state: 'unready' })];
    expect(memberSummaryLines(set, { pods })).toHaveLength(2);
  });

  it('held back by a partition or OnDelete get the command that updates them', () => {
    const old = (set: typeof web) =>
      [0, 1, 2].map((ordinal) => memberOf(set, ordinal, { revision: 'web-old' }));
    const parted = withObservedStatus(
      buildSet({ updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 3 } } }),
      'web-old',
    );
    expect(memberSummaryLines(parted, { pods: old(parted) })).toEqual(['web-0…2 ready: Partition']);
    expect(commandsFor(parted, 0, { pods: old(parted) })).toEqual([
      "kubectl patch statefulset/web -n shop --type=merge -p '" +
        `{"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}}'`,
    ]);
    const byHand = withObservedStatus(
      buildSet({ updateStrategy: { type: 'OnDelete' } }),
      'web-old',
    );
    expect(memberSummaryLines(byHand, { pods: old(byHand) })).toEqual(['web-0…2 ready: OnDelete']);
    expect(commandsFor(byHand, 0, { pods: old(byHand) })).toEqual([
      'kubectl delete pod/web-2 -n shop',
    ]);
  });
});

describe('a broken template', () => {
  const broken = memberOf(web, 2, { state: 'unready', status: crashing });

  it('gets advice to undo the rollout and to delete the broken pod', () => {
    const rolling = withObservedStatus(buildSet(), 'web-old');
    const healthy = [0, 1].map((ordinal) => memberOf(web, ordinal, { revision: 'web-old' }));
    const pods = [...healthy, broken];
    expect(memberSummaryLines(rolling, { pods })).toEqual([
      'web-0…1 ready: ScalingFirst',
      'web-2 not ready: ContainerCrashes',
    ]);
    expect(commandsFor(rolling, 1, { pods })).toEqual([
      'kubectl logs pod/web-2 -n shop -c c --previous',
      'kubectl rollout undo statefulset/web -n shop',
      'kubectl delete pod/web-2 -n shop',
    ]);
  });

  it('of an OrdinalSet gets no advice to delete the pod, because a new template replaces it', () => {
    const set = { ...withObservedStatus(buildSet(), 'web-old'), kind: 'OrdinalSet' };
    const healthy = [0, 1].map((ordinal) => memberOf(web, ordinal, { revision: 'web-old' }));
    expect(commandsFor(set, 1, { pods: [...healthy, broken] })).toEqual([
      'kubectl logs pod/web-2 -n shop -c c --previous',
    ]);
  });

  it('that was corrected is reported as a stuck rollout, with advice to delete the old pod', () => {
    const old = { state: 'unready', revision: 'web-old', status: crashing } as const;
    const pods = [memberOf(web, 0), memberOf(web, 1, old), memberOf(web, 2, old)];
    expect(memberSummaryLines(web, { pods })).toEqual([
      'web-0 ready',
      'web-1…2 not ready: StuckRollout, ContainerCrashes',
    ]);
    expect(commandsFor(web, 1, { pods })).toEqual(['kubectl delete pod/web-1 -n shop']);
  });

  it('gets no advice to delete the pod under the policy Parallel', () => {
    const set = withObservedStatus(buildSet({ podManagementPolicy: 'Parallel' }));
    const pods = [memberOf(set, 0), memberOf(set, 1), broken];
    expect(commandsFor(set, 1, { pods })).toEqual([
      'kubectl logs pod/web-2 -n shop -c c --previous',
    ]);
  });
});

describe('a pod that can not be made', () => {
  const pods = members('ready', 'ready');

  it('because of a ResourceQuota is reported as QuotaExceeded', () => {
    const quota = {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'small', namespace: 'shop' },
      status: { hard: { pods: '2' }, used: { pods: '2' } },
    };
    expect(memberSummaryLines(web, { pods, quotas: [quota] })[1]).toBe(
      'web-2 missing: QuotaExceeded',
    );
  });

  it.each([
    ['admission webhook "guard.io" denied the request: no', 'WebhookDenies'],
    ['Internal error occurred: failed calling webhook "guard.io": timeout', 'WebhookFails'],
    ['error looking up service account shop/x: serviceaccount "x" not found', 'NoServiceAccount'],
    ['pods "web-2" is forbidden: violates PodSecurity "restricted"', 'CreationRefused'],
  ])('is reported with the reason that matches the error: %s', (cause, reason) => {
    const message = `create Pod web-2 in StatefulSet web failed error: ${cause}`;
    const events = [warningAbout(web, 'FailedCreate', message)];
    expect(memberSummaryLines(web, { pods, events })[1]).toBe(`web-2 missing: ${reason}`);
  });

  it('because no controller runs is reported as ControllerSilent, unless the set is new', () => {
    expect(memberSummaryLines(web, { pods })[1]).toBe('web-2 missing: ControllerSilent');
    const fresh = { ...web, metadata: { ...web.metadata, creationTimestamp: formatTime(NOW_MS) } };
    expect(memberSummaryLines(fresh, { pods })[1]).toBe('web-2 missing: AboutToBeCreated');
    const changed = { ...web, metadata: { ...web.metadata, generation: 2 } };
    const { waits } = explainSet(changed, buildFacts({ pods }));
    expect(waits.map(({ reason }) => reason)).toEqual(['ControllerSilent']);
  });
});

it('a set that is being deleted names the finalizer that holds it', () => {
  const metadata = {
    ...web.metadata,
    deletionTimestamp: formatTime(NOW_MS),
    finalizers: ['example.com/backup'],
  };
  const { waits } = explainSet({ ...web, metadata }, buildFacts());
  expect(waits).toMatchObject([{ reason: 'SetTerminating', byItself: false }]);
});

it('an update that was rolled back automatically is reported as UpdateUndone', () => {
  const conditions = [{ type: 'Progressing', status: 'False', reason: 'UpdateUndone' }];
  const fill = withDefaults({ featureGates: new Map(), emulatedVersion: '1.36' });
  const set = fill({ ...web, kind: 'OrdinalSet', status: { ...web.status!, conditions } });
  const { waits } = explainSet(set, buildFacts({ pods: members('ready', 'ready', 'ready') }));
  expect(waits).toMatchObject([{ reason: 'UpdateUndone', byItself: false }]);
});

it('the advice for a set of a Helm release uses Helm commands', () => {
  const conditions = [{ type: 'Progressing', status: 'False', reason: 'UpdateUndone' }];
  const fill = withDefaults({ featureGates: new Map(), emulatedVersion: '1.36' });
  const metadata = { ...web.metadata, annotations: { 'meta.helm.sh/release-name': 'shop' } };
  const set = fill({
    ...web,
    metadata,
    kind: 'OrdinalSet',
    status: { ...web.status!, conditions },
  });
  const { waits } = explainSet(set, buildFacts({ pods: members('ready', 'ready', 'ready') }));
  const how = expect.stringMatching(/chart or values.*helm rollback shop REVISION/) as string;
  expect(waits[0]?.opens).toEqual([{ how, commands: [] }]);
});

it('a rollout that has passed its deadline is reported as failed', () => {
  const failed = { type: 'Progressing', status: 'False', reason: 'ProgressDeadlineExceeded' };
  const conditions = [{ ...failed, message: 'it is late' }];
  const fill = withDefaults({ featureGates: new Map(), emulatedVersion: '1.36' });
  const set = fill({ ...web, kind: 'OrdinalSet', status: { ...web.status!, conditions } });
  const { notes } = explainSet(set, buildFacts({ pods: members('ready', 'ready', 'unready') }));
  expect(notes).toEqual([expect.stringContaining('the rollout has failed, because it is late')]);
});

it('OS-307, OS-308: a member running its leave hook is reported as leaving, even after a scale-up', () => {
  const fill = withDefaults({ featureGates: new Map(), emulatedVersion: '1.36' });
  const hooks = { leave: { command: ['decommission'] } };
  const leaves = (replicas: number) => {
    const spec = { ...web.spec!, replicas, hooks };
    const pods = members('ready', 'ready', 'ready').map((pod, ordinal) => {
      const annotations: Record<string, string> =
        ordinal === 2 ? { [LEAVING_ANNOTATION]: 'true' } : {};
      return { ...pod, metadata: { ...pod.metadata, annotations } };
    });
    const { members: told } = explainSet(
      fill({ ...web, kind: 'OrdinalSet', spec }),
      buildFacts({ pods }),
    );
    return told.at(-1)?.waits.map(({ message }) => message);
  };
  const message = "it is leaving the application's cluster (hooks.leave), and then ";
  expect(leaves(2)).toEqual([`${message}is deleted`]);
  expect(leaves(3)).toEqual([expect.stringMatching(/^it is still leaving, although the spec/)]);
});

describe('problems that no controller can solve', () => {
  it('include an ownerless pod with the name of a member', () => {
    const set = withObservedStatus(buildSet());
    const other = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web-0', namespace: 'shop' } };
    expect(memberSummaryLines(set, { pods: [other] })[0]).toBe('web-0 missing: NameTaken');
    expect(commandsFor(set, 0, { pods: [other] })).toEqual(['kubectl delete pod/web-0 -n shop']);
  });

  it('include the placeholder of a move, which must not be deleted', () => {
    const set = withObservedStatus(buildSet());
    const metadata = { name: 'web-0', namespace: 'shop' };
    const spec = { containers: [], schedulingGates: [{ name: 'ordinal.dev/moved' }] };
    const pods = [{ apiVersion: 'v1', kind: 'Pod', metadata, spec }];
    expect(memberSummaryLines(set, { pods })[0]).toBe('web-0 missing: Moved');
    expect(commandsFor(set, 0, { pods })).toEqual([]);
  });

  it('include an invalid OrdinalSet', () => {
    const set = { ...buildSet({ replicas: -1 }), kind: 'OrdinalSet' };
    const { waits, members } = explainSet(set, buildFacts({ pods: [memberOf(set, 0)] }));
    expect(waits).toMatchObject([{ reason: 'InvalidSpec' }]);
    expect(waits[0]?.message).toContain('spec.replicas: Invalid value: -1');
    expect(members).toMatchObject([{ object: 'Pod/web-0', state: 'ready', waits: [] }]);
  });
});

it('a claim template that no container mounts gets a warning', () => {
  const notesOf = (volumeMounts: { name: string; mountPath: string }[]) => {
    const template = { ...web.spec!.template, spec: { containers: [{ name: 'c', volumeMounts }] } };
    const volumeClaimTemplates = [{ metadata: { name: 'data' } }];
    const set = { ...web, spec: { ...web.spec!, template, volumeClaimTemplates } };
    return explainSet(set, buildFacts()).notes?.map(noteText);
  };
  expect(notesOf([])).toEqual([
    expect.stringContaining('No container mounts the claim template data'),
  ]);
  expect(notesOf([{ name: 'data', mountPath: '/data' }])).toBeUndefined();
});
