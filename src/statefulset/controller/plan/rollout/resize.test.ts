// Proofs of what becomes of members that only need other CPU and memory.
import { describe, expect, it } from 'vitest';
import type { Container, Pod } from '../../../../core/api/generated/types.ts';
import type { AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { RESIZING_ANNOTATION } from '../identity.ts';
import { buildRevision } from '../revisions.ts';
import type { Plan } from '../snapshot.ts';
import { actionsOf, planForPods } from '../testing/rules-test-kit.ts';
import { actionTexts, buildMember, buildSet, waitTexts } from '../testing/set-builder.ts';
import { resizeRefusedAnnotation } from './resize.ts';

type Resources = Container['resources'];

const setWith = (container: Partial<Container>, spec: Partial<AnySetSpec> = {}): AnySet => {
  const rollingUpdate = { partition: 0, podUpdatePolicy: 'InPlaceIfPossible' };
  const containers = [{ name: 'c', image: 'app', ...container }];
  const template = { metadata: { labels: { app: 'web' } }, spec: { containers } };
  const set: AnySet = buildSet();
  return {
    ...set,
    apiVersion: 'apps.ordinal.dev/v1alpha1',
    kind: 'OrdinalSet',
    spec: {
      ...(set.spec as AnySetSpec),
      updateStrategy: { type: 'RollingUpdate', rollingUpdate },
      template,
      ...spec,
    },
  };
};

const SMALL = { resources: { requests: { cpu: '1' }, limits: { memory: '1Gi' } } };
const LARGE = { resources: { requests: { cpu: '2' }, limits: { memory: '1Gi' } } };
/** The same, as the API server completes it. */
const GIVEN = { requests: { cpu: '2', memory: '1Gi' }, limits: { memory: '1Gi' } };

/** What the set decides when all its members were built with `before`. */
function decideOn(
  set: AnySet,
  before: Partial<Container> = SMALL,
  change: (pod: Pod) => Pod = (pod) => pod,
): Plan {
  const [old, update] = [setWith(before), set].map((one, index) => {
    const built = buildRevision(one, { revision: index + 1, collisionCount: 0 });
    return { ...built, metadata: { ...built.metadata, name: index === 0 ? 'web-old' : 'web-new' } };
  }) as [ReturnType<typeof buildRevision>, ReturnType<typeof buildRevision>];
  const pods = [0, 1, 2].map((ordinal) => {
    const pod = buildMember(set, ordinal, { revision: 'web-old' });
    const containers = structuredClone(setWith(before).spec?.template.spec?.containers ?? []);
    const metadata = { ...pod.metadata, generation: 1 };
    const status = { ...pod.status, observedGeneration: 1 };
    const whole = { ...pod, metadata, status, spec: { ...pod.spec, containers } };
    return ordinal === 2 ? change(whole) : whole;
  });
  const revisions = { current: old, update, known: [old, update], collisionCount: 0 };
  return planForPods(set, pods, { revisions });
}

const textsOn = (...parts: Parameters<typeof decideOn>) => actionTexts(decideOn(...parts));

const marked = (pod: Pod, mark = 'web-new'): Pod => ({
  ...pod,
  metadata: { ...pod.metadata, annotations: { [RESIZING_ANNOTATION]: mark } },
});
const given = (pod: Pod, resources: Resources, generation = 2): Pod => ({
  ...marked(pod),
  metadata: { ...marked(pod).metadata, generation },
  spec: { ...pod.spec, containers: [{ name: 'c', image: 'app', resources }] },
});
const withCondition = (pod: Pod, type: string, reason: string): Pod => ({
  ...pod,
  status: {
    ...pod.status,
    observedGeneration: pod.metadata.generation,
    conditions: [...(pod.status?.conditions ?? []), { type, reason, status: 'True' }],
  },
});

describe('OS-315: a member that only needs other CPU and memory', () => {
  it('is resized in place, from the highest ordinal', () => {
    const decided = decideOn(setWith(LARGE));
    expect(actionTexts(decided)).toEqual(['resize web-2']);
    const [action] = actionsOf(decided);
    const pod = action?.type === 'resize-pod' ? action.pod : undefined;
    expect(pod?.spec?.containers[0]?.resources).toEqual(GIVEN);
  });

  it('blocks the other members until its node has granted the resources', () => {
    const unseen = decideOn(setWith(LARGE), SMALL, (pod) => given(pod, GIVEN));
    expect(actionTexts(unseen)).toEqual([]);
    expect(waitTexts(unseen)[0]).toContain('Pod/web-2 MemberResizes');
    for (const [type, reason] of [
      ['PodResizePending', 'Deferred'],
      ['PodResizeInProgress', ''],
    ] as const) {
      const change = (pod: Pod) => withCondition(given(pod, GIVEN), type, reason);
      expect(textsOn(setWith(LARGE), SMALL, change)).toEqual([]);
    }
    const seen = (pod: Pod) => given(pod, GIVEN, 1);
    expect(textsOn(setWith(LARGE), SMALL, seen)).toEqual(['finish web-2 (web-new)']);
  });

  it('is replaced as in a StatefulSet if in-place resizing is not enabled', () => {
    const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition: 0 } };
    expect(textsOn(setWith(LARGE, { updateStrategy }))).toEqual(['delete web-2 (update)']);
  });
});

describe('OS-316: while a member is being resized', () => {
  it('it counts as neither current nor updated', () => {
    const { status } = decideOn(setWith(LARGE), SMALL, (pod) => marked(pod));
    expect(status).toMatchObject({ replicas: 3, currentReplicas: 2, updatedReplicas: 0 });
  });

  it('reverting the template gives it the old resources again', () => {
    const set = setWith(SMALL);
    const revision = buildRevision(set, { revision: 1, collisionCount: 0 });
    const old = { ...revision, metadata: { ...revision.metadata, name: 'web-old' } };
    const pod = given(buildMember(set, 0, { revision: 'web-old' }), GIVEN, 1);
    const revisions = { current: old, update: old, known: [old], collisionCount: 0 };
    const status = { ...pod.status, observedGeneration: 1 };
    const one = { ...set, spec: { ...(set.spec as AnySetSpec), replicas: 1 } };
    expect(actionTexts(planForPods(one, [{ ...pod, status }], { revisions }))).toEqual([
      'resize web-0',
    ]);
  });
});

describe('OS-317: a member is replaced instead of resized', () => {
  const REPLACED = ['delete web-2 (update)'];
  const withPolicy = (restartPolicy: string) => ({
    resizePolicy: [{ resourceName: 'cpu', restartPolicy }],
  });

  it.each<[string, Partial<Container>, Partial<Container>]>([
    ['when something else changes, too', { ...LARGE, image: 'next' }, SMALL],
    ['when an amount is taken away', { resources: { requests: { cpu: '2' } } }, SMALL],
    ['when the quality class would change', LARGE, {}],
    [
      'when a container has to restart',
      { ...LARGE, ...withPolicy('RestartContainer') },
      {
        ...SMALL,
        ...withPolicy('RestartContainer'),
      },
    ],
  ])('its pod is deleted %s', (_what, wanted, before) => {
    expect(textsOn(setWith(wanted), before)).toEqual(REPLACED);
  });

  it('when the server has refused it, until the template changes again', () => {
    const refused = (revision: string) => (pod: Pod) =>
      marked(pod, resizeRefusedAnnotation(revision));
    expect(textsOn(setWith(LARGE), SMALL, refused('web-new'))).toEqual(REPLACED);
    expect(textsOn(setWith(LARGE), SMALL, refused('web-other'))).toEqual(['resize web-2']);
  });

  it('when it is too large for its node', () => {
    const change = (pod: Pod) => withCondition(given(pod, GIVEN), 'PodResizePending', 'Infeasible');
    expect(textsOn(setWith(LARGE), SMALL, change)).toEqual(REPLACED);
  });

  it('when its kubelet does not report status.observedGeneration', () => {
    const silent = ({ status, ...pod }: Pod): Pod => {
      const { observedGeneration: _, ...rest } = status ?? {};
      return { ...pod, status: rest };
    };
    expect(textsOn(setWith(LARGE), SMALL, silent)).toEqual(REPLACED);
  });
});

it('OS-317: a member is replaced when the kubelet cannot apply its new resources', () => {
  const inProgress =
    (reason?: string) =>
    (pod: Pod): Pod => {
      const conditions = [
        ...(pod.status?.conditions ?? []),
        { type: 'PodResizeInProgress', status: 'True', reason },
      ];
      return {
        ...pod,
        metadata: { ...pod.metadata, annotations: { [RESIZING_ANNOTATION]: 'web-new' } },
        spec: { containers: [{ name: 'c', image: 'app', resources: GIVEN }] },
        status: { ...pod.status, conditions },
      };
    };
  expect(textsOn(setWith(LARGE), SMALL, inProgress())).toEqual([]);
  expect(textsOn(setWith(LARGE), SMALL, inProgress('Error'))).toEqual(['delete web-2 (update)']);
});
