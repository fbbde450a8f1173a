// Proofs of section 1 of the rules that need no server: names, labels and identity of pods.
import { describe, expect, it } from 'vitest';
import type { StatefulSet } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { isMemberOf, parsePodName } from '../../../../core/api/ordinal/pod-identity.ts';
import { identityMatches } from '../identity.ts';
import { buildMemberPod } from '../new-pod.ts';
import {
  buildSetWithClaims,
  createdPods,
  planForPods,
  members,
  parallel,
  updatedPods,
} from '../testing/rules-test-kit.ts';
import { buildMember, buildSet, NEW_REVISION, OLD_REVISION } from '../testing/set-builder.ts';

const POD_NAME = 'statefulset.kubernetes.io/pod-name';
const POD_INDEX = 'apps.kubernetes.io/pod-index';

/** A revision with this template, and the pod 0 built from it. */
function podFrom(template: object, spec: Partial<StatefulSet['spec']> = {}) {
  const data = { spec: { template: { $patch: 'replace', ...template } } };
  return buildMemberPod(buildSet(spec), 0, { ...NEW_REVISION, data });
}

describe('a new pod', () => {
  it('SS-101, SS-102, SS-103, SS-104: has the name, namespace and labels for its ordinal', () => {
    const set = buildSet({ ...parallel, replicas: 3, ordinals: { start: 9 } });
    const created = createdPods(planForPods(set, [])).map(({ metadata }) => metadata);
    expect(created.map(({ name }) => name)).toEqual(['web-9', 'web-10', 'web-11']);
    expect(created.map(({ namespace }) => namespace)).toEqual(['shop', 'shop', 'shop']);
    expect(created.map(({ labels }) => labels?.[POD_NAME])).toEqual(['web-9', 'web-10', 'web-11']);
    expect(created.map(({ labels }) => labels?.[POD_INDEX])).toEqual(['9', '10', '11']);
  });

  it("SS-105, SS-106: has the labels of the template, which the set's own labels override", () => {
    const labels = { app: 'web', tier: 'db' };
    const taken = { [POD_NAME]: 'x', [POD_INDEX]: 'x', 'controller-revision-hash': 'x' };
    const pod = podFrom({ metadata: { labels: { ...labels, ...taken } } });
    expect(pod.metadata.labels).toEqual({
      ...labels,
      [POD_NAME]: 'web-0',
      [POD_INDEX]: '0',
      'controller-revision-hash': 'web-new',
    });
  });

  it('SS-107, SS-108: annotations and finalizers are those of the template', () => {
    const annotations = { note: 'kept' };
    const finalizers = ['example.com/hold'];
    const { metadata } = podFrom({ metadata: { annotations, finalizers } });
    expect(metadata.annotations).toEqual(annotations);
    expect(metadata.finalizers).toEqual(finalizers);
    const bare = podFrom({}).metadata;
    expect(bare.annotations).toBeUndefined();
    expect(bare.finalizers).toBeUndefined();
  });

  it('SS-109: the set is its only owner, as controller', () => {
    const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', uid: 'set-uid' };
    expect(podFrom({}).metadata.ownerReferences).toEqual([
      { ...owner, controller: true, blockOwnerDeletion: true },
    ]);
  });

  it("SS-110: has the set's name plus a dash as generateName, without the dash if that would be too long", () => {
    const generated = (name: string) => {
      const set = buildSet();
      set.metadata.name = name;
      return buildMemberPod(set, 0, NEW_REVISION).metadata.generateName;
    };
    expect(generated('web')).toBe('web-');
    expect(generated('a'.repeat(253))).toBe('a'.repeat(253));
  });

  it("SS-111, SS-112: gets the set's hostname and subdomain, not those of the template", () => {
    const spec = { hostname: 'mine', subdomain: 'mine', containers: [] };
    expect(podFrom({ spec }).spec).toMatchObject({ hostname: 'web-0', subdomain: 'nginx' });
    const headed = podFrom({ spec }, { serviceName: '' }).spec;
    expect(headed).toMatchObject({ hostname: 'web-0' });
    expect(headed?.subdomain ?? '').toBe('');
  });
});

describe('names of pods', () => {
  it.each([
    ['web-0', 'web', 0],
    ['a-1-0', 'a-1', 0],
    ['web-01', 'web', 1],
    ['web', '', -1],
    ['web-', '', -1],
    ['web-x', '', -1],
    ['-7', '', 7],
  ])('SS-114: %s has the parent %s and the ordinal %d', (name, parent, ordinal) => {
    expect(parsePodName(name)).toEqual({ parent, ordinal });
  });

  it('SS-115: an ordinal must fit into a signed 32-bit integer', () => {
    expect(parsePodName('web-2147483647').ordinal).toBe(2147483647);
    expect(parsePodName('web-2147483648').ordinal).toBe(-1);
    expect(parsePodName('web-99999999999999999999').ordinal).toBe(-1);
  });

  it("SS-116: a pod is a member only if its name is the set's name plus an ordinal", () => {
    const member = (name: string) => {
      const pod = buildMember(buildSet(), 0);
      pod.metadata.name = name;
      return isMemberOf(buildSet(), pod);
    };
    expect(member('web-7')).toBe(true);
    expect(member('other-7')).toBe(false);
    expect(member('web-1-7')).toBe(false);
    expect(member('web')).toBe(false);
  });
});

describe('identity', () => {
  const set = buildSet();
  const changed = (change: (pod: ReturnType<typeof buildMember>) => void) => {
    const pod = buildMember(set, 1);
    change(pod);
    return identityMatches(set, pod);
  };

  it("SS-117: matches only if the pod's name, namespace and pod-name label are right", () => {
    expect(changed(() => {})).toBe(true);
    expect(changed((pod) => (pod.metadata.name = 'other-1'))).toBe(false);
    expect(changed((pod) => (pod.metadata.namespace = 'elsewhere'))).toBe(false);
    expect(changed((pod) => delete pod.metadata.labels?.[POD_NAME])).toBe(false);
    const padded = (pod: ReturnType<typeof buildMember>) => {
      pod.metadata.name = 'web-01';
      pod.metadata.labels = { ...pod.metadata.labels, [POD_NAME]: 'web-01' };
    };
    expect(changed(padded)).toBe(false);
  });

  it('SS-117: does not depend on the pod-index label, hostname or subdomain', () => {
    expect(changed((pod) => delete pod.metadata.labels?.[POD_INDEX])).toBe(true);
    expect(changed((pod) => Object.assign(pod.spec ?? {}, { hostname: 'x' }))).toBe(true);
    expect(changed((pod) => Object.assign(pod.spec ?? {}, { subdomain: 'x' }))).toBe(true);
  });

  it('SS-118: is repaired on a copy of the pod, without changing hostname or subdomain', () => {
    const pods = members(buildSet({ replicas: 1 }), ['ready']);
    const [pod] = pods;
    delete pod?.metadata.labels?.[POD_NAME];
    delete pod?.metadata.labels?.[POD_INDEX];
    Object.assign(pod?.spec ?? {}, { hostname: 'old', subdomain: 'old' });
    const [updated, ...more] = updatedPods(planForPods(buildSet({ replicas: 1 }), pods));
    expect(more).toEqual([]);
    expect(updated?.metadata).toMatchObject({
      name: 'web-0',
      namespace: 'shop',
      labels: { app: 'web', [POD_NAME]: 'web-0', [POD_INDEX]: '0' },
    });
    expect(updated?.spec).toMatchObject({ hostname: 'old', subdomain: 'old' });
    expect(pod?.metadata.labels).not.toHaveProperty(POD_NAME);
  });

  it('SS-118: volumes that are right stay as they are, in their order', () => {
    const set = buildSetWithClaims({ replicas: 1 });
    const pods = members(set, ['ready']);
    const volumes = [{ name: 'token', emptyDir: {} }, ...(pods[0]?.spec?.volumes ?? [])];
    Object.assign(pods[0]?.spec ?? {}, { volumes });
    delete pods[0]?.metadata.labels?.[POD_NAME];
    const [updated] = updatedPods(planForPods(set, pods));
    expect(updated?.spec?.volumes).toEqual(volumes);
    expect(volumes).toHaveLength(2);
  });

  it('SS-119: is not repaired if only the pod-index label is missing, until the pod is recreated', () => {
    const one = buildSet({ replicas: 1 });
    const pods = members(one, ['ready']);
    delete pods[0]?.metadata.labels?.[POD_INDEX];
    expect(planForPods(one, pods).stages).toEqual([]);
    const [rebuilt] = createdPods(planForPods(one, []));
    expect(rebuilt?.metadata.labels).toHaveProperty([POD_INDEX], '0');
  });

  it('SS-403: a pod of an old revision is never updated in place', () => {
    const pods = members(set, ['ready', 'ready', 'ready'], nameOf(OLD_REVISION));
    expect(updatedPods(planForPods(set, pods))).toEqual([]);
  });
});
