import { describe, expect, it } from 'vitest';
import {
  buildNode,
  buildPod,
} from '../../../../cluster/controllers/scheduler/plan/cluster.fixture.ts';
import type {
  PersistentVolumeClaim,
  PodSpec,
  StorageClass,
} from '../../../../core/api/generated/types.ts';
import { writeReasons, writeStep } from '../../written.ts';
import { buildFacts } from '../facts.fixture.ts';
import type { ClusterFacts } from '../facts.ts';
import { explainPlacement } from './explain-placement.ts';

function explain(spec: Partial<PodSpec>, parts: Partial<ClusterFacts> = {}, requests = {}) {
  const reasons = explainPlacement(buildPod('web-0', { spec, requests }), buildFacts(parts));
  return writeReasons(reasons, writeStep);
}

describe('nodes that do not fit', () => {
  it('for lack of a resource are reported with the requested and the free amount', () => {
    const busy = { ...buildPod('other', { requests: { cpu: '3' } }) };
    busy.spec = { containers: [], ...busy.spec, nodeName: 'a' };
    const spec = buildPod('x', { requests: { cpu: '3500m' } }).spec;
    const nodes = [buildNode('a'), buildNode('b', { allocatable: { cpu: '2' } })];
    const [reason] = explain({ ...spec }, { nodes, allPods: [busy] });
    expect(reason?.message).toBe(
      'none of 2 nodes fits: a, b lack cpu (3500m requested, 2 free at most)',
    );
  });

  it('because a hostPort is taken are reported with the port and its pod', () => {
    const containers = [{ name: 'c', ports: [{ containerPort: 9000, hostPort: 9000 }] }];
    const allPods = [buildPod('minio-0', { spec: { containers, nodeName: 'a' } })];
    const [reason] = explain({ containers }, { nodes: [buildNode('a')], allPods });
    expect(reason?.message).toMatch(/the hostPort 9000 is taken on a, by pod .*minio-0/);
  });

  it('because of a cordon or a taint are reported with the commands that remove it', () => {
    const taint = { key: 'gpu', value: 'yes', effect: 'NoSchedule' };
    const nodes = [
      buildNode('a', { spec: { unschedulable: true } }),
      buildNode('b', { spec: { taints: [taint] } }),
    ];
    const [reason] = explain({}, { nodes });
    expect(reason?.message).toContain('a is cordoned; b has the taint gpu=yes:NoSchedule');
    expect(reason?.opens[0]?.commands).toEqual([
      'kubectl uncordon a',
      'kubectl taint node b gpu:NoSchedule-',
    ]);
  });

  it('for lack of a label are reported with the command that adds it', () => {
    const [reason] = explain({ nodeSelector: { disk: 'ssd' } });
    expect(reason?.opens[0]?.commands).toEqual(['kubectl label node a disk=ssd']);
  });

  it('are reported with the one label, value or affinity term that is missing', () => {
    const node = buildNode('a');
    const labels = { ...node.metadata.labels, disk: 'hdd', os: 'linux' };
    const nodes = [{ ...node, metadata: { ...node.metadata, labels } }];
    const [selected] = explain({ nodeSelector: { os: 'linux', disk: 'ssd' } }, { nodes });
    expect(selected?.message).toMatch(/requires: disk=ssd$/);
    expect(selected?.opens[0]?.commands).toEqual(['kubectl label node --overwrite a disk=ssd']);
    const matchExpressions = [{ key: 'zone', operator: 'In', values: ['b', 'c'] }];
    const terms = { nodeSelectorTerms: [{ matchExpressions }] };
    const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: terms };
    const [attracted] = explain({ affinity: { nodeAffinity } }, { nodes });
    expect(attracted?.message).toMatch(/requires: zone In b,c$/);
    expect(attracted?.opens[0]?.commands).toEqual(['kubectl label node a zone=b']);
  });

  it("are described by the scheduler's message if they cannot be read", () => {
    const pod = buildPod('web-0');
    const message = '0/3 nodes are available: 3 Insufficient cpu.';
    const conditions = [{ type: 'PodScheduled', status: 'False', message }];
    const facts = buildFacts({ nodes: undefined });
    expect(explainPlacement({ ...pod, status: { conditions } }, facts)).toMatchObject([
      { reason: 'Unschedulable', message: `the scheduler reports that no node fits: ${message}` },
    ]);
  });
});

describe('claims', () => {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data-web-0' } }];
  const claim = (parts: Partial<PersistentVolumeClaim> = {}): PersistentVolumeClaim => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data-web-0', namespace: 'shop', uid: 'claim' },
    status: { phase: 'Pending' },
    ...parts,
  });
  const classOf = (name: string, parts: Partial<StorageClass> = {}): StorageClass => ({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name },
    provisioner: 'disks.io',
    ...parts,
  });
  const reasonFor = (
    given: PersistentVolumeClaim | undefined,
    storageClasses: StorageClass[] = [],
  ) =>
    explain({ volumes }, { claims: given ? [given] : [], storageClasses }).map(
      ({ reason }) => reason,
    );

  it('that are missing, unbound or lost are reported as the cause before any node problem', () => {
    const fast = { storageClassName: 'fast' };
    expect(reasonFor(undefined)).toEqual(['ClaimMissing']);
    expect(reasonFor(claim())).toEqual(['NoDefaultClass']);
    expect(reasonFor(claim({ spec: fast }))).toEqual(['NoSuchClass']);
    expect(reasonFor(claim({ spec: fast }), [classOf('fast')])).toEqual(['VolumeNotProvisioned']);
    const byHand = classOf('fast', { provisioner: 'kubernetes.io/no-provisioner' });
    expect(reasonFor(claim({ spec: fast }), [byHand])).toEqual(['NoVolume']);
    expect(reasonFor(claim({ spec: { volumeName: 'gone' }, status: { phase: 'Lost' } }))).toEqual([
      'VolumeLost',
    ]);
  });

  it('whose CSI driver is missing are reported with the default class', () => {
    const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
    const ofKind = classOf('standard', {
      metadata: { name: 'standard', annotations },
      provisioner: 'rancher.io/local-path',
    });
    const reasonWith = (storageClassName: string, drivers?: string[]) =>
      explain(
        { volumes },
        {
          claims: [claim({ spec: { storageClassName } })],
          storageClasses: [classOf('fast'), ofKind],
          drivers,
        },
      )[0];
    expect(reasonWith('fast', [])).toMatchObject({
      message: expect.stringContaining('driver disks.io is not installed'),
      opens: [{ how: expect.stringContaining('the default class standard') }],
    });
    for (const reason of [
      reasonWith('fast', ['disks.io']),
      reasonWith('fast'),
      reasonWith('standard', []),
    ])
      expect(reason?.reason).toBe('VolumeNotProvisioned');
  });

  it('are not offered a class whose in-tree provisioner lacks its CSI driver', () => {
    const storageClasses = [
      classOf('gp2', { provisioner: 'kubernetes.io/aws-ebs' }),
      classOf('fast'),
    ];
    const reasonOf = (spec: object) =>
      explain({ volumes }, { claims: [claim({ spec })], storageClasses, drivers: ['disks.io'] })[0];
    expect(reasonOf({})?.opens[0]?.how).toMatch(/make a class the default.*\(there is fast\)/);
    expect(reasonOf({ storageClassName: 'gp2' })?.message).toContain(
      'ebs.csi.aws.com is not installed',
    );
  });

  it('with WaitForFirstConsumer are not blamed for an unscheduled pod', () => {
    const lazy = classOf('fast', { volumeBindingMode: 'WaitForFirstConsumer' });
    expect(reasonFor(claim({ spec: { storageClassName: 'fast' } }), [lazy])).toEqual([
      'NotScheduled',
    ]);
  });
});

it('a ReadWriteOncePod PVC that another pod uses is explained with that pod', () => {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  const claim: PersistentVolumeClaim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data' },
    spec: { accessModes: ['ReadWriteOncePod'] },
    status: { phase: 'Bound' },
  };
  const pods = [buildPod('holder', { spec: { volumes, nodeName: 'a' } })];
  const [reason] = explain({ volumes }, { claims: [claim], pods });
  expect(reason?.message).toContain('ReadWriteOncePod, and pod holder uses it');
  expect(reason?.opens[0]?.how).toMatch(/^stop holder/);
});

describe('the volume of a pod', () => {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  const volumeWith = (name: string, spec: object) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name },
    spec,
  });

  it('is named before an empty PVC if it is Released', () => {
    const releasedVolumes = [
      volumeWith('mine', { claimRef: { namespace: 'shop', name: 'data' } }),
      volumeWith('foreign', { claimRef: { namespace: 'other', name: 'data' } }),
      volumeWith('unrelated', { claimRef: { namespace: 'shop', name: 'logs' } }),
    ];
    const [reason] = explain({ volumes }, { releasedVolumes });
    expect(reason?.opens).toEqual([
      {
        how: expect.stringContaining('PersistentVolume mine is Released'),
        commands: ['ordinal reassign pv/mine --to data -n shop'],
      },
      { how: expect.stringContaining('empty volume instead'), commands: [] },
    ]);
  });

  /** The volume is on node a, and by default the pod may run only on node b. */
  function stepWith({
    mode = 'Immediate',
    isReady = true,
    key = 'kubernetes.io/hostname',
    nodeSelector = { 'kubernetes.io/hostname': 'b' } as Record<string, string>,
  }) {
    const matchExpressions = [{ key, operator: 'In', values: ['a'] }];
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
    const holder = buildNode('a', { labels: { zone: 'a' } });
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'Unknown' }];
    const annotations = { 'pv.kubernetes.io/bind-completed': 'yes' };
    const claim: PersistentVolumeClaim = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data', namespace: 'shop', annotations },
      spec: { volumeName: 'pv' },
      status: { phase: 'Bound' },
    };
    const storageClass = { metadata: { name: 'fast' }, volumeBindingMode: mode } as StorageClass;
    const [reason] = explain(
      { volumes, nodeSelector },
      {
        nodes: [
          buildNode('0'),
          { ...holder, status: { ...holder.status, conditions } },
          buildNode('b'),
        ],
        claims: [claim],
        volumes: [volumeWith('pv', { storageClassName: 'fast', nodeAffinity })],
        storageClasses: [storageClass],
      },
    );
    return reason?.opens[0];
  }
  const remedyWith = (options: Parameters<typeof stepWith>[0]) => stepWith(options)?.how;

  it('decides which node is to get a missing label', () => {
    expect(stepWith({ nodeSelector: { pool: 'new' } })?.commands).toEqual([
      'kubectl label node a pool=new',
    ]);
  });

  it('on a healthy node is blamed on its class only if that binds immediately', () => {
    expect(remedyWith({})).toMatch(/run on a, .*StorageClass fast .*WaitForFirstConsumer/);
    expect(remedyWith({ mode: 'WaitForFirstConsumer' })).toMatch(/run on a, where its volume is$/);
  });

  it('is a reason to delete a Node only if it is tied to one that is not ready', () => {
    expect(remedyWith({ isReady: false })).toContain('delete the Node');
    expect(remedyWith({})).not.toContain('delete');
    expect(remedyWith({ isReady: false, key: 'zone' })).not.toContain('delete');
  });
});
