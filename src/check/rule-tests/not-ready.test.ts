import { expect, test } from 'vitest';
import { redactHistory } from '../plan/history.ts';
import { judge } from '../plan/judge.ts';
import { crashLoop } from './histories.fixture.ts';

test('a probe is blamed only if it has killed the container', () => {
  const fixFor = (line: string) => judge(crashLoop(line), '').failures[0]?.fix;
  expect(fixFor('was killed because its startup probe failed')).toContain('A probe kills');
  expect(fixFor('was killed because its liveness probe failed')).toContain('A probe kills');
  expect(fixFor('the startup probe of container db has not succeeded')).toBe('');
});

test('advice names a cause only if the log shows one', () => {
  expect(judge(crashLoop('lock file exists'), '').failures[0]?.fix).toContain('lock or PID file');
  expect(judge(crashLoop('goodbye'), '').failures).toMatchObject([
    { reason: 'not-ready', fix: '' },
  ]);
});

test('passwords in logs are hidden', () => {
  const history = redactHistory(crashLoop('bad login sesame'), (text) =>
    text.replaceAll('sesame', '***'),
  );
  expect(judge(history, '').failures[0]?.evidence).toContain('log of db-0: bad login ***');
});
