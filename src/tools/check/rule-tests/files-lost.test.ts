import { expect, test } from 'vitest';
import { summarizeUnchangedFiles } from '../plan/fold-files.ts';
import type { MemberFiles } from '../plan/history.ts';
import { judgeHistory } from '../plan/judge.ts';
import { file, buildHistory, listings, mount, reasonsOf } from './histories.fixture.ts';

const after = (first: Partial<MemberFiles>, change: Partial<MemberFiles>) =>
  reasonsOf(buildHistory(listings(first, change)));

test.each([
  ['nothing has changed', [file('/data/app.db'), file('/data/segments/0001')], []],
  ['a segment was rotated', [file('/data/app.db'), file('/data/segments/0002', 50)], []],
  ['a file is gone', [file('/data/segments/0001')], ['files-lost']],
])('files-lost is reported only for a lost file: %s', (_what, files, reasons) => {
  expect(after({}, { files })).toEqual(reasons);
});

test.each([
  ['/var/cache/app', 'auth.db', ['files-lost']],
  ['/tmp', 'rows', ['files-lost']],
  ['/var/log/store', 'rows', ['files-lost']],
  ['/data', '.users.json', ['files-lost']],
  ['/data', 'cache/thumbnail', []],
  ['/data', '.lock', []],
])(
  'with the PVC mounted at %s, losing the file %s gives the failures %j',
  (path, name, reasons) => {
    const kept = file(`${path}/kept`);
    const first = { mounts: [{ ...mount, path }], files: [kept, file(`${path}/${name}`)] };
    expect(after(first, { files: [kept] })).toEqual(reasons);
  },
);

test("files may disappear from a PVC's subPath that is named tmp", () => {
  const mounts = [
    { ...mount, subPath: 'data' },
    { ...mount, path: '/work', subPath: 'tmp' },
  ];
  const kept = file('/data/kept');
  expect(after({ mounts, files: [kept, file('/work/upload')] }, { files: [kept] })).toEqual([]);
});

test.each([
  [2, []],
  [20, ['files-lost']],
])('losing %i empty files gives the failures %j', (length, reasons) => {
  const kept = file('/data/kept');
  const empty = Array.from({ length }, (_, n) => ({ ...file(`/data/marks/${n}`), size: 0 }));
  expect(after({ files: [kept, ...empty] }, { files: [kept] })).toEqual(reasons);
});

test('a history with unchanged files summarized gives the same verdict as the full history', () => {
  const files = Array.from({ length: 3000 }, (_, n) => file(`/data/thumbnails/${n}`));
  const whole = buildHistory(listings({ files: [...files, file('/data/zoo.jpg')] }, { files }));
  const folded = summarizeUnchangedFiles(whole);
  expect(JSON.stringify(folded).length).toBeLessThan(0.7 * JSON.stringify(whole).length);
  expect(judgeHistory(folded, '')).toEqual(judgeHistory(whole, ''));
  expect(judgeHistory(folded, '').failures).toMatchObject([
    { message: 'db-0 has lost 1 of the 3001 files that it had stored.' },
  ]);
});

test.each([
  ['leader', ['files-lost']],
  ['follower', []],
] as const)(
  'a %s whose data was not read, and whose files were all replaced, gives the failures %j',
  (role, reasons) => {
    const filesOf = (createdMs: number) => ({
      files: ['a', 'b', 'c', 'd'].map((name) => file(`/data/${name}`, createdMs)),
    });
    const history = buildHistory([
      { kind: 'roles', atMs: 0, database: 'db', roles: { 'db-0': role } },
      ...listings(filesOf(-900), filesOf(50)),
    ]);
    expect(reasonsOf(history)).toEqual(reasons);
  },
);
