import { expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { dataOutsidePvc } from '../../catalog/plan/data/data-outside.ts';
import { serverOf, type ServerParts } from '../../catalog/plan/data/servers.fixture.ts';
import { actionsOn, stateOf, type LookResult } from './finding-states.ts';

const RUNNING = { state: { running: {} } };
const CRASHED = { state: { waiting: {} }, lastState: { terminated: { exitCode: 1 } } };
const GUESS = { container: { command: ['/manager'] } };
const ON_EMPTY_DIR = {
  mounts: [{ name: 'spare', mountPath: '/var/lib/postgresql/data' }],
  volumes: [{ name: 'spare', emptyDir: {} }],
};

const findingOf = (status: object, look?: LookResult, parts: ServerParts = {}) => ({
  pod: { metadata: {}, status: { containerStatuses: [{ name: 'main', ...status }] } } as Pod,
  outside: dataOutsidePvc(serverOf('postgres:17', { mountPath: '/data', ...parts }))!,
  isAccepted: false,
  look,
});

test.for([
  ['files on the PVC', findingOf(RUNNING, 'found'), 'overruled', 'overruled'],
  ['a crash that took the files', findingOf(CRASHED), 'down', 'dismissed'],
  ['a guess, even after a look', findingOf(RUNNING, 'absent', GUESS), 'guessed', 'dismissed'],
  ['no look', findingOf(RUNNING), 'certain', 'accepted'],
  ['a look that failed', findingOf(RUNNING, 'not-examined'), 'certain', 'accepted'],
  ['a crash on an emptyDir', findingOf(CRASHED, 'absent', ON_EMPTY_DIR), 'certain', 'accepted'],
  ['no files on the PVC', findingOf(RUNNING, 'absent'), 'proven', 'accepted'],
] as const)('the state of a finding with %s', ([, finding, state, ifAccepted]) => {
  expect(stateOf(finding)).toBe(state);
  expect(stateOf({ ...finding, isAccepted: true })).toBe(ifAccepted);
});

test('accepting a certain finding silences the warnings, and allows no stop', () => {
  expect(actionsOn({ ...findingOf(RUNNING, 'absent'), isAccepted: true })).toEqual({
    stop: 'ask',
    edit: 'ask',
    delete: 'warn',
    move: 'refuse',
    why: 'none',
    backup: 'none',
    downtime: 'never',
  });
});
