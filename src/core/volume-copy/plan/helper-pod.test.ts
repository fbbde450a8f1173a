// The helper pod follows its member's placement and fits the limits of its namespace.
import { describe, expect, it } from 'vitest';
import type { LimitRange, Pod, ResourceQuota } from '../../api/generated/types.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import { helperPod, type HelperPodRequest, type HelperSettings } from './helper-pod.ts';
import { helperResources } from './helper-resources.ts';
import { memberOf, userOf } from './member.ts';
import { progressOf } from './pod-progress.ts';

const antiAffinity = [{ topologyKey: 'zone', labelSelector: { matchLabels: { app: 'db' } } }];
const tolerations = [{ key: 'dedicated', operator: 'Exists' }];
const set = {
  metadata: { name: 'db' },
  spec: {
    overrides: [{ ordinals: [1], template: { spec: { nodeSelector: { disk: 'fast' } } } }],
    template: {
      metadata: { labels: { app: 'db', tier: 'data' } },
      spec: {
        tolerations,
        priorityClassName: 'gold',
        imagePullSecrets: [{ name: 'own' }],
        affinity: {
          podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: antiAffinity },
        },
        securityContext: { runAsUser: 1000, fsGroup: 2000 },
        containers: [
          { name: 'exporter', resources: { requests: { memory: '1Gi' } } },
          {
            name: 'db',
            securityContext: { runAsUser: 999 },
            resources: { requests: { cpu: '3', memory: '2Gi' } },
            volumeMounts: [{ name: 'data', mountPath: '/data' }],
          },
        ],
      },
    },
  },
} as unknown as AnySet;
const running = { metadata: {}, spec: { ...set.spec?.template.spec, nodeName: 'n2' } } as Pod;

function build(request: Partial<HelperPodRequest>, user: HelperSettings['user'] = 'root') {
  const container = { name: 'volumes', image: 'tools', command: ['sh'] };
  const volumes = [{ name: 'v', claim: 'data-db-1', path: '/v' }];
  const settings = { limitRanges: [], quotas: [], pullSecrets: [{ name: 'account' }], user };
  const usual = { member: memberOf(set, 1), placement: 'as-member', volumes, container } as const;
  return helperPod({ ...usual, ...request }, settings);
}

it("a helper pod for new volumes gets the member's scheduling constraints, and only the labels that they need", () => {
  const { metadata, spec } = build({});
  expect(spec).toMatchObject({
    tolerations,
    priorityClassName: 'gold',
    nodeSelector: { disk: 'fast' },
    imagePullSecrets: [{ name: 'own' }, { name: 'account' }],
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: antiAffinity } },
    containers: [{ resources: { requests: { cpu: '3', memory: '3Gi' }, limits: { cpu: '3' } } }],
  });
  expect(metadata?.labels).toMatchObject({ app: 'db' });
  expect(metadata?.labels).not.toHaveProperty('tier');
});

it.for(['beside-member', 'near-member'] as const)(
  "a helper with the placement %s is not kept off the node by the member's anti-affinity",
  (placement) => {
    const { metadata, spec } = build({ member: memberOf(set, 1, running), placement });
    expect(metadata?.labels).not.toHaveProperty('app');
    expect(spec?.affinity?.podAntiAffinity).toBeUndefined();
    expect(JSON.stringify(spec?.affinity?.nodeAffinity)).toContain('"values":["n2"]');
    expect(spec?.containers[0]?.resources?.requests).toEqual({ cpu: '10m', memory: '32Mi' });
  },
);

it('a non-root helper runs as the user of the data container, and a read-only helper sets no fsGroup', () => {
  const user = userOf(memberOf(set, 0));
  expect(build({}, user).spec?.securityContext).toMatchObject({ runAsUser: 999, fsGroup: 2000 });
  const volumes = [{ name: 'v', claim: 'data-db-1', path: '/v', readOnly: true }];
  const { securityContext } = build({ volumes }, user).spec ?? {};
  expect(securityContext).toMatchObject({ runAsNonRoot: true, supplementalGroups: [2000] });
  expect(securityContext).not.toHaveProperty('fsGroup');
});

describe('resources', () => {
  const fit = (range: object, quota: { hard?: object; used?: object } = {}, options = {}) => {
    const limitRanges = [{ spec: { limits: [{ type: 'Container', ...range }] } } as LimitRange];
    const quotas = [{ spec: { hard: quota.hard }, status: { used: quota.used } } as ResourceQuota];
    const { requests, limits } = helperResources({ limitRanges, quotas }, { count: 1, ...options });
    return `${requests?.['cpu']}/${limits?.['cpu']} ${requests?.['memory']}/${limits?.['memory']}`;
  };

  it('stay within the minimum, maximum and ratio of a LimitRange', () => {
    expect(fit({})).toBe('10m/2 32Mi/512Mi');
    expect(fit({ min: { cpu: '100m' }, max: { cpu: '300m', memory: '48Mi' } })).toBe(
      '100m/300m 32Mi/48Mi',
    );
    expect(fit({ maxLimitRequestRatio: { cpu: '2', memory: '1' } })).toBe('25m/50m 64Mi/64Mi');
  });

  it('share the free quota, and leave half of it to others', () => {
    const hard = { 'limits.cpu': '2', 'limits.memory': '1Gi', 'requests.memory': '1Gi' };
    const quota = { hard, used: { 'limits.cpu': '800m', 'limits.memory': '256Mi' } };
    expect(fit({}, quota)).toBe('10m/600m 32Mi/384Mi');
    expect(fit({}, quota, { count: 3, requests: { memory: '2Gi' } })).toBe('10m/200m 256Mi/256Mi');
  });

  it('keep their minimum values if the quota is used up, so that the API server reports the refusal', () => {
    expect(fit({}, { hard: { 'limits.memory': '1Gi' }, used: { 'limits.memory': '1Gi' } })).toBe(
      '10m/2 32Mi/64Mi',
    );
  });
});

describe('progress', () => {
  const progress = (status: object) => progressOf({ status } as Pod, 'copy');
  const sidecar = { name: 'proxy', state: { waiting: { reason: 'ImagePullBackOff' } } };
  const withState = (state: object) => ({ containerStatuses: [sidecar, { name: 'copy', state }] });
  const unschedulable = (message: string) => ({
    conditions: [{ type: 'PodScheduled', reason: 'Unschedulable', message }],
  });

  it('is derived from the state of the helper container', () => {
    expect(progress(withState({ running: {} }))).toEqual({ state: 'running' });
    expect(progress(withState({ terminated: { exitCode: 0 } })).state).toBe('succeeded');
    expect(progress(withState({ waiting: { reason: 'ErrImagePull', message: 'no' } }))).toEqual({
      state: 'refused',
      reason: 'ErrImagePull: no',
    });
  });

  it('distinguishes insufficient node resources from a volume that is still being provisioned', () => {
    expect(progress(unschedulable('2 Insufficient cpu')).state).toBe('unschedulable');
    expect(progress(unschedulable('pod has unbound immediate PersistentVolumeClaims')).state).toBe(
      'starting',
    );
  });
});

it.each([false, true])(
  "a read-only helper mounts the PVC read-only, but keeps the member's volume setting readOnly: %s",
  (readOnly) => {
    const own = [{ name: 'v', persistentVolumeClaim: { claimName: 'files', readOnly } }];
    const member = { name: 'web', template: { spec: { containers: [], volumes: own } } };
    const { spec } = build({
      member,
      volumes: [{ name: 'v', claim: 'files', path: '/v', readOnly: true }],
    });
    expect(spec?.volumes).toEqual(own);
    expect(spec?.containers[0]?.volumeMounts?.[0]?.readOnly).toBe(true);
  },
);
