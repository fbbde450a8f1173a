import { expect, test } from 'vitest';
import { linesOf, set } from '../manifests.fixture.ts';

const found = linesOf('files-deleted');
const running = (script: string) => [
  set('db', {
    container: { command: ['sh', '-c', script], env: [{ name: 'DATA_DIR', value: '/data/db' }] },
  }),
];

test.each([
  ['\nOLD="$DATA_DIR"\n[ -f /data/ok ] || rm -rf "${OLD}"', /^warning: .*can delete \/data\/db,/],
  ['rm -f -r /data/*', /^warning: .*can delete \/data,/],
  ['rm -rf /data/lost+found /data/db/tmp /tmp', /^$/],
  ['rm -f /data/db', /^$/],
])('the new script %j is reported only if it can delete data', (script, expected) => {
  expect(found({ previous: running('true'), current: running(script) })).toMatch(expected);
  expect(found({ previous: running(script), current: running(script) })).toBe('');
});
