import { expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { isLoss } from '../../../core/base/pure/concern.ts';
import { concernText } from '../../../core/base/pure/warning.ts';
import { dataOutsidePvc } from '../../catalog/plan/data/data-outside.ts';
import { serverOf, type ServerParts } from '../../catalog/plan/data/servers.fixture.ts';
import { stopLossesOf } from './stop-losses.ts';

const RUNNING = { state: { running: {} } };
const CRASHED = { state: { waiting: {} }, lastState: { terminated: { exitCode: 1 } } };
const GUESS = { container: { command: ['/manager'] } };
const ON_EMPTY_DIR = {
  mounts: [{ name: 'spare', mountPath: '/var/lib/postgresql/data' }],
  volumes: [{ name: 'spare', emptyDir: {} }],
};

const member = (status: object, parts: ServerParts = {}, name = 'db-0') => ({
  pod: { metadata: { name }, status: { containerStatuses: [{ name: 'main', ...status }] } } as Pod,
  outside: dataOutsidePvc(serverOf('postgres:17', { mountPath: '/data', ...parts }))!,
  isAccepted: false,
});

test.for([
  ['a database that runs is a loss', member(RUNNING), [1, 0]],
  [
    'accepting the finding does not allow the stop',
    { ...member(RUNNING), isAccepted: true },
    [1, 0],
  ],
  ['a guess only warns', member(RUNNING, GUESS), [0, 1]],
  ['an accepted guess is silent', { ...member(RUNNING, GUESS), isAccepted: true }, [0, 0]],
  [
    'a database that never ran has nothing to lose',
    member({ state: { waiting: {} } }, ON_EMPTY_DIR),
    [0, 0],
  ],
  ["a crash has already taken the container's files", member(CRASHED), [0, 0]],
  ['an emptyDir outlasts a crash', member(CRASHED, ON_EMPTY_DIR), [1, 0]],
] as const)('%s', ([, found, counts]) => {
  const concerns = stopLossesOf([found]);
  const losses = concerns.filter(isLoss);
  expect([losses.length, concerns.length - losses.length]).toEqual(counts);
});

test('members with the same mistake share one text, which has the right path', () => {
  const losses = stopLossesOf(['db-0', 'db-1', 'db-2'].map((name) => member(RUNNING, {}, name)));
  expect(losses.map(concernText)).toEqual([
    expect.stringMatching(
      /db-0 loses .* db-1, db-2.* mount the PVC at \/var\/lib\/postgresql\/data/,
    ),
  ]);
});
