// Hooks of OrdinalSets, with a pod that answers as the test says.
import { expect, it } from 'vitest';
import { CANCEL_LEAVE } from '../../../core/api/ordinal/hook-marks.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import type { Client } from '../../../core/client/client.ts';
import type { HookOutcome } from '../../../core/workload/run-hook.ts';
import { buildMember, buildSet, DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { useController } from '../testing/controller-test-kit.ts';
import { HookRunner } from './hook-runner.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const calls: { pod: string | undefined; end: (outcome: HookOutcome) => void }[] = [];
const kind = ordinalSetKind(
  gates,
  (pod) => new Promise((end) => calls.push({ pod: pod.metadata.name, end })),
);
const kit = useController(DEFAULT_OPTIONS, kind);

it('OS-307, OS-308: a leave hook is retried one call at a time until it succeeds, even if the set is scaled up again', async () => {
  await kit.create({ replicas: 2, hooks: { leave: { command: ['nodetool', 'decommission'] } } });
  await kit.ready('web-0');
  await kit.ready('web-1');
  const scale = (replicas: number) =>
    kit.change(({ spec }) => {
      if (spec) spec.replicas = replicas;
    });
  await scale(1);
  expect(calls.map(({ pod }) => pod)).toEqual(['web-1']);
  calls.shift()?.end({ exitCode: 1, output: 'not now' });
  await kit.pass(11_000);
  expect(calls).toHaveLength(1);
  const before = kit.pod('web-1').metadata.uid;
  await scale(2);
  expect(kit.podNames()).toEqual(['web-0', 'web-1']);
  expect(calls).toHaveLength(1);
  calls.shift()?.end({ exitCode: 0, output: '' });
  await kit.pass(1000);
  expect(kit.podNames()).toEqual(['web-0', 'web-1']);
  expect(kit.pod('web-1').metadata.uid).not.toBe(before);
  expect(await kit.eventTexts()).toEqual(
    expect.arrayContaining([
      'HookFailed: leave in Pod web-1: exit code 1: not now',
      'HookSucceeded: leave in Pod web-1: done',
    ]),
  );
});

it('OS-308: cancelling a leave takes effect only after the running hook call has ended', async () => {
  await kit.create({ replicas: 2, hooks: { leave: { command: ['leave'] } } });
  await kit.ready('web-0', 'web-1');
  const scale = (replicas: number) =>
    kit.change(({ spec }) => {
      if (spec) spec.replicas = replicas;
    });
  const reason = () => kit.set().status?.conditions?.[0]?.reason;
  await scale(1);
  await scale(2);
  await kit.patchPod('web-1', { metadata: { annotations: { [CANCEL_LEAVE]: 'true' } } });
  expect(reason()).toBe('Leaving');
  const { uid } = kit.pod('web-1').metadata;
  calls.shift()?.end({ exitCode: 1, output: 'not now' });
  await kit.pass(11_000);
  expect([reason(), calls.length, kit.pod('web-1').metadata.uid]).toEqual(['Complete', 0, uid]);
  expect(kit.pod('web-1').metadata.annotations ?? {}).toEqual({});
});

it("OS-307: a pod's next hook is called even if the previous one's result is observed immediately", async () => {
  const set = buildSet();
  const hook = { command: ['true'] };
  const pod = buildMember(set, 2);
  const ran: string[] = [];
  let next = 'hand-over 1';
  const sync = () => void runner.run(set, pod, { hook, mark: next });
  const runner: HookRunner = new HookRunner({
    client: { resource: () => ({ patch: () => Promise.resolve(pod) }) } as unknown as Client,
    clock: new ManualClock(),
    recorder: { event: () => {} },
    runInPod: () => {
      ran.push(next);
      return Promise.resolve({ exitCode: 0, output: '' });
    },
    onMarked: () => {
      if (next === 'leave') return;
      next = 'leave';
      sync();
    },
    enqueueAfter: () => {
      if (ran.length < 2) sync();
    },
  });
  sync();
  await new Promise((resolve) => setImmediate(resolve));
  expect(ran).toEqual(['hand-over 1', 'leave']);
});
