import { expect, it } from 'vitest';
import type { ContainerPort, Pod } from '../../../../core/api/generated/types.ts';
import { planHostPorts } from './plan-host-ports.ts';

const ask = (port: Partial<ContainerPort>, phase = 'Running', hostNetwork = false) => {
  const ports = [{ containerPort: 80, hostPort: 8080, ...port }];
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web-0', namespace: 'shop' },
    spec: { hostNetwork, containers: [{ name: 'c', ports }] },
    status: { phase, podIP: '10.244.0.2', hostIP: '10.244.0.1' },
  };
  return planHostPorts(pod).ports.map(({ inside, outside }) => ({
    inside: inside.map(({ address }) => address),
    outside: outside.map(({ address }) => address),
  }));
};

it("a hostPort is opened on the machine, at the pod's hostIP if it has one", () => {
  const node = '10.244.0.1';
  const own = '127.0.0.9';
  expect(ask({})).toEqual([{ inside: [node, '127.0.0.1'], outside: ['127.0.0.1'] }]);
  expect(ask({ hostIP: own })).toEqual([{ inside: [own], outside: [own] }]);
  expect(ask({ hostIP: node })).toEqual([{ inside: [node], outside: [] }]);
});

it("the port of a hostNetwork pod is forwarded only from the machine's loopback", () => {
  expect(ask({}, 'Running', true)).toEqual([{ inside: [], outside: ['127.0.0.1'] }]);
});

it('no hostPort is opened for a finished pod, or for port 0', () => {
  expect(ask({}, 'Succeeded')).toEqual([]);
  expect(ask({ hostPort: 0 })).toEqual([]);
});
