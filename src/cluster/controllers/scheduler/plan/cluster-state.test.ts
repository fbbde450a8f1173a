import { beforeEach, describe, expect, it } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { ClusterState } from './cluster-state.ts';
import { buildNode, buildPod } from './cluster.fixture.ts';
import { schedulerPodInfo } from './pod-facts.ts';

let state: ClusterState;

beforeEach(() => {
  state = new ClusterState();
  state.setNode(buildNode('a'));
});

const on = (pod: Pod, nodeName: string): Pod => ({
  ...pod,
  spec: { containers: [], ...pod.spec, nodeName },
});

const requested = () => state.nodes()[0]?.requested.get('cpu') ?? 0;
const pod = buildPod('p', { requests: { cpu: '1' } });

describe('the requested resources of a node', () => {
  it('include a bound pod until it finishes or is deleted', () => {
    state.setPod(on(pod, 'a'));
    expect(requested()).toBe(1);
    state.setPod({ ...on(pod, 'a'), status: { phase: 'Succeeded' } });
    expect(requested()).toBe(0);
    state.setPod(on(pod, 'a'));
    state.deletePod('shop/p');
    expect(requested()).toBe(0);
  });

  it('include an assumed pod once, before the informer shows its binding', () => {
    state.assume(schedulerPodInfo(pod), 'a');
    state.setPod(pod);
    expect(requested()).toBe(1);
    state.setPod(on(pod, 'a'));
    expect(requested()).toBe(1);
    state.forget('shop/p');
    expect(requested()).toBe(1);
  });

  it('exclude an assumed pod whose binding failed, or that was replaced under its name', () => {
    state.assume(schedulerPodInfo(pod), 'a');
    state.forget('shop/p');
    expect(requested()).toBe(0);
    state.assume(schedulerPodInfo(pod), 'a');
    state.confirm('shop/p');
    expect(state.isConfirmed('shop/p')).toBe(true);
    const successor = { ...pod, metadata: { ...pod.metadata, uid: 'other' } };
    state.setPod(successor);
    expect(requested()).toBe(0);
    expect(state.isConfirmed('shop/p')).toBe(false);
  });

  it('include pods that were bound before the node appeared', () => {
    state.setPod(on(pod, 'b'));
    expect(state.nodes()).toHaveLength(1);
    state.setNode(buildNode('b'));
    expect(state.nodes()[1]?.pods.size).toBe(1);
    state.deleteNode('b');
    expect(state.nodes()).toHaveLength(1);
  });
});

it('SS-875: tracks which pods use a PVC, until they are deleted', () => {
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'c' } }];
  state.setPod(on(buildPod('p', { spec: { volumes } }), 'a'));
  expect(state.isUsedByOther('shop/c', 'shop/p')).toBe(false);
  expect(state.isUsedByOther('shop/c', 'shop/q')).toBe(true);
  state.deletePod('shop/p');
  expect(state.isUsedByOther('shop/c', 'shop/q')).toBe(false);
});

it('has copies that change apart from it', () => {
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'c' } }];
  state.setPod(on(buildPod('p', { requests: { cpu: '1' }, spec: { volumes } }), 'a'));
  const copy = state.copy();
  expect(copy.nodes()).toEqual(state.nodes());
  copy.deletePod('shop/p');
  expect(copy.nodes()[0]?.pods.size).toBe(0);
  expect(copy.isUsedByOther('shop/c', 'shop/q')).toBe(false);
  expect(requested()).toBe(1);
  expect(state.isUsedByOther('shop/c', 'shop/q')).toBe(true);
});
