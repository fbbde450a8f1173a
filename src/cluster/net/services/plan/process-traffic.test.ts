import { expect, it } from 'vitest';
import { trafficForProcessRuntime } from './process-traffic.ts';
import type { PortTraffic } from './traffic.ts';

const OWNER = 'Service shop/web';
const port = (changes: Partial<PortTraffic>): PortTraffic => ({
  name: 'shop/web/http',
  protocol: 'tcp',
  inside: [{ address: '10.96.5.5', port: 80 }],
  outside: [{ address: '127.0.0.1', port: 30_080 }],
  targets: [{ address: '127.1.0.2', port: 8080 }],
  ...changes,
});
const plan = (changes: Partial<PortTraffic>, owner = OWNER) => {
  const { traffic, problems } = trafficForProcessRuntime(owner, {
    virtual: [],
    ports: [port(changes)],
  });
  return [traffic.ports.flatMap(({ outside }) => outside.map((at) => at.port)), problems.length];
};

it('opens TCP node ports, and reports UDP ports and load balancer addresses as problems', () => {
  expect(plan({})).toEqual([[30_080], 0]);
  expect(plan({ protocol: 'udp' })).toEqual([[], 1]);
  expect(plan({ outside: [{ address: '127.96.5.5', port: 8080 }] })).toEqual([[], 1]);
});

it("does not open a hostPort, or a node port that equals the pod's target port", () => {
  expect(plan({ targets: [{ address: '127.1.0.2', port: 30_080 }] })).toEqual([[], 0]);
  expect(plan({}, 'Pod shop/web-0')).toEqual([[], 0]);
});
