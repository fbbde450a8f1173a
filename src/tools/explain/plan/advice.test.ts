// The limits of advice whose effect test/scenarios/advice shows on a cluster.
import { describe, expect, it } from 'vitest';
import { buildNode } from '../../../cluster/controllers/scheduler/plan/cluster.fixture.ts';
import type {
  ControllerRevision,
  PersistentVolumeClaim,
  PodDisruptionBudget,
  Service,
  StatefulSet,
} from '../../../core/api/generated/types.ts';
import { dataRecordAnnotations } from '../../../core/api/ordinal/data-records.ts';
import { volumesWithClaims } from '../../../statefulset/controller/plan/claims.ts';
import { revisionData } from '../../../statefulset/controller/plan/revisions.ts';
import { buildSetWithClaims } from '../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import { buildSet } from '../../../statefulset/controller/plan/testing/set-builder.ts';
import {
  buildFacts,
  memberOf,
  withObservedStatus,
  memberSummaryLines,
  warningAbout,
} from './facts.fixture.ts';
import type { ClusterFacts } from './facts.ts';
import { build, secondsAgo, textAbout } from './objects.fixture.ts';
import { explainSet } from './sets/explain-set.ts';

const deletionsIn = (text: string) => text.match(/(?<=kubectl delete pod\/)\S+/g) ?? [];

describe('a new claim template', () => {
  const set = withObservedStatus(buildSetWithClaims());
  const lacking = (ordinal: number) => memberOf(set, ordinal);
  const replaced = (state: 'ready' | 'unready') =>
    memberOf(set, 0, { state, spec: { volumes: volumesWithClaims(set, 0, []) } });

  it.each([
    { what: 'the lowest pod first', pods: [0, 1, 2].map(lacking), deleted: ['web-0'] },
    {
      what: 'the next one then',
      pods: [replaced('ready'), lacking(1), lacking(2)],
      deleted: ['web-1'],
    },
    {
      what: 'none while one starts',
      pods: [replaced('unready'), lacking(1), lacking(2)],
      deleted: [],
    },
    { what: 'none while one is missing', pods: [0, 1].map(lacking), deleted: [] },
  ])('gets advice on which pods to delete: $what', ({ pods, deleted }) => {
    const text = textAbout(set, { pods });
    expect(text).toContain('FailedUpdate');
    expect(deletionsIn(text)).toEqual(deleted);
  });
});

describe('a crash', () => {
  const withImage = (image: string): StatefulSet => {
    const template = {
      metadata: { labels: { app: 'web' } },
      spec: { containers: [{ name: 'c', image }] },
    };
    return withObservedStatus(buildSetWithClaims({ replicas: 1, template }));
  };
  const revision = (
    name: string,
    number: number,
    image: string,
    age: number,
  ): ControllerRevision => ({
    ...build<ControllerRevision>('ControllerRevision', name, {
      metadata: { labels: { app: 'web' }, creationTimestamp: secondsAgo(age) },
    }),
    revision: number,
    data: revisionData(withImage(image)),
  });
  const usual = {
    own: 'db:9',
    before: 'db:10',
    beforeAge: 9000,
    restartCount: 15,
    exitCode: 1,
    claimAge: 9000,
  };

  function crashed(changes: Partial<typeof usual>) {
    const { own, before, beforeAge, restartCount, exitCode, claimAge } = { ...usual, ...changes };
    const set = withImage(own);
    const ended = { state: { terminated: { exitCode } }, restartCount };
    const containerStatuses = [{ name: 'c', image: own, imageID: '', ready: false, ...ended }];
    const spec = { volumes: volumesWithClaims(set, 0, []) };
    const metadata = { creationTimestamp: secondsAgo(claimAge) };
    const facts = {
      pods: [memberOf(set, 0, { state: 'unready', spec, status: { containerStatuses } })],
      claims: [
        build<PersistentVolumeClaim>('PersistentVolumeClaim', 'data-web-0', {
          metadata,
          status: { phase: 'Bound' },
        }),
      ],
      revisions: [revision('web-old', 2, before, beforeAge), revision('web-new', 3, own, 5000)],
    };
    return { set, facts };
  }

  it.each([
    { what: 'after a lower tag', isNamed: true },
    {
      what: 'after the return to an older revision',
      before: 'db:9',
      beforeAge: 4000,
      isNamed: true,
    },
    { what: 'after an upgrade', before: 'db:8' },
    { what: 'after going forward again', before: 'db:8', beforeAge: 4000 },
    { what: 'of a pod that has worked since', restartCount: 2 },
    { what: 'of a killed container', exitCode: 137 },
    { what: 'on a new volume', claimAge: 3600 },
  ])(
    'is blamed on data from a newer version only after a downgrade: $what',
    ({ isNamed = false, ...changes }) => {
      const { set, facts } = crashed(changes);
      expect(memberSummaryLines(set, facts)[0]).toContain('ContainerCrashes');
      expect(textAbout(set, facts).includes('used by a newer version')).toBe(isNamed);
    },
  );

  it("gets restore advice that names the operator's custom resource, which may have several sets", () => {
    const { set, facts } = crashed({});
    const owner = { apiVersion: 'a.io/v1', kind: 'Ring', name: 'shop', uid: '1', controller: true };
    const annotations = dataRecordAnnotations({});
    const metadata = { ...set.metadata, annotations, ownerReferences: [owner] };
    expect(textAbout({ ...set, metadata }, facts)).toContain('restore SOURCE ring/shop -n');
  });
});

describe('members whose probes fail', () => {
  const set = withObservedStatus(buildSet({ serviceName: 'peers', replicas: 1 }));
  const status = {
    name: 'c',
    image: '',
    imageID: '',
    ready: false,
    restartCount: 0,
    state: { running: {} },
  };
  const pod = memberOf(set, 0, {
    state: 'unready',
    spec: { subdomain: 'peers' },
    status: { containerStatuses: [status] },
  });
  const explain = (output: string, spec: object = {}, of = set) => {
    const services = [build<Service>('Service', 'peers', { spec: { clusterIP: 'None', ...spec } })];
    const events = [warningAbout(pod, 'Unhealthy', `Readiness probe failed: ${output}`)];
    const { waits, notes = [] } = explainSet(of, buildFacts({ pods: [pod], services, events }));
    return [waits.map(({ reason }) => reason), notes.length];
  };

  it("get DNS advice if they use a peer's DNS name that is not published, and otherwise only a note", () => {
    expect(explain('no host web-0.peers')).toEqual([['PeersUnresolvable'], 0]);
    expect(explain('not yet')).toEqual([[], 1]);
    expect(explain('no host web-0.peers', { publishNotReadyAddresses: true })).toEqual([[], 0]);
  });

  it.each([
    ['etcd', true],
    ['postgres', false],
  ])('get that advice if the data of their database holds names: %s', (image, expected) => {
    const known = structuredClone(set);
    known.spec!.template.spec!.containers[0]!.image = image;
    known.spec!.volumeClaimTemplates = [{ metadata: { name: 'data' } }];
    known.spec!.replicas = 3;
    expect(explain('not yet', {}, known).flat().includes('PeersUnresolvable')).toBe(expected);
  });
});

it('the advice for a blocked drain never deletes a working pod', () => {
  const set = withObservedStatus(buildSet());
  const textFor = (desiredHealthy: number, last: 'ready' | 'unready') => {
    const budget = build<PodDisruptionBudget>('PodDisruptionBudget', 'web', {
      spec: { selector: { matchLabels: { app: 'web' } } },
      status: { disruptionsAllowed: 0, expectedPods: 3, desiredHealthy },
    });
    const facts: Partial<ClusterFacts> = {
      pods: [memberOf(set, 0), memberOf(set, 1), memberOf(set, 2, { state: last })],
      nodes: [{ ...buildNode('a'), spec: { unschedulable: true } }],
      budgets: [budget],
    };
    return textAbout(set, facts);
  };
  expect(textFor(2, 'unready')).toContain('make web-2 ready');
  expect(textFor(3, 'ready')).toContain('"maxUnavailable":1');
  expect(deletionsIn(textFor(2, 'unready') + textFor(3, 'ready'))).toEqual([]);
});
