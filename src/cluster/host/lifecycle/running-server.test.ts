import { expect, test } from 'vitest';
import type { ServerRecord } from '../directory/server-record.ts';
import { assertSameOptions, comparedOptions, differingOptions } from './running-server.ts';

const called = {
  name: 'ordinal',
  port: 0,
  dnsPort: 0,
  nodes: 1,
  runtime: 'auto',
  durability: 'disk',
  controllers: '*',
  nodeMonitorPeriod: 5000,
  nodeMonitorGracePeriod: 50_000,
  nodeStartupGracePeriod: 60_000,
  featureGates: {},
  emulatedVersion: '1.36',
  logLevel: 'warn',
};

const record: ServerRecord = {
  process: { bootId: 'b', pid: 17, startTicks: 1 },
  server: 'https://127.0.0.1:7000',
  kubeconfig: '/k',
  runtime: 'sandbox',
  dnsPort: 5353,
  nodes: 1,
  version: '0.1.0',
  options: comparedOptions(called),
};

/** As if these options had been given, and no others. */
const differing = (options: Record<string, unknown>, running = record) =>
  differingOptions(running, {
    options: { ...called, ...options },
    given: new Set(Object.keys(options)),
  });

test('omitted and automatic options are not reported as differing from those of the running server', () => {
  expect(differing({})).toEqual([]);
  expect(differing({ port: 0, dnsPort: 0, runtime: 'auto', nodes: 1 })).toEqual([]);
  expect(differing({ port: 7000, dnsPort: 5353, runtime: 'sandbox' })).toEqual([]);
  expect(differing({ detach: true, output: 'json', kubeconfig: '/other' })).toEqual([]);
});

test('differing options are reported as flags with the values of the running server', () => {
  const gates = { A: true, B: false };
  const running = { ...record, options: { ...record.options, featureGates: gates } };
  expect(differing({ nodes: 2, port: 6443, controllers: '' })).toEqual([
    '--port 7000',
    '--nodes 1',
    "--controllers '*'",
  ]);
  expect(differing({ nodeMonitorPeriod: 1 })).toEqual(['--node-monitor-period 5000ms']);
  expect(differing({ featureGates: {} }, running)).toEqual(['--feature-gates A=true,B=false']);
  expect(differing({ auditLog: '/a' })).toEqual(['--audit-log (none)']);
  const call = { options: { nodes: 2 }, given: new Set(['nodes']) };
  expect(() => assertSameOptions(record, call, [])).toThrow(
    'the cluster is already running (pid 17) with --nodes 1',
  );
});

test('for an early server, which records no options, differences are found from the other fields of its record', () => {
  const { options: _, ...old } = record;
  expect(differing({ nodes: 2, controllers: '' }, old)).toEqual(['--nodes 1']);
});
