import { expect, test } from 'vitest';
import { parseFileSurvey } from './survey.ts';

const file = (kind: string, name: string) => `${kind} 81a4 1700 1600 8 1 70 70 ${name}`;
const outputOf = (type: string, ...lines: string[]) =>
  ['root 2770 0 70', `type ${type}`, ...lines, 'user 70 71', 'end 16', ''].join('\n');

test('the names of possibly changed files become glob patterns that match at least those files', () => {
  const names = ['./pg/base/1//', './a b/[x]\xff//', './cut at a line break'];
  const markers = ['./pg/PG_VERSION//', './pg/base/1/PG_VERSION//'].map((one) =>
    file('marker', one),
  );
  expect(
    parseFileSurvey(outputOf('ef53', ...markers, ...names.map((name) => file('doubtful', name)))),
  ).toEqual({
    root: { mode: 0o2770, uid: 0, gid: 70 },
    user: { uid: 70, gid: 71 },
    diskBytes: 8192,
    databases: [1600],
    doubtful: ['/pg/base/1', '/a*b/*x*', '/cut*at*a*line*break*'],
  });
});

test('all files count as possibly changed on tmpfs and NFS, and if the list of doubtful files is too long', () => {
  const many = Array.from({ length: 2001 }, () => file('doubtful', './x//'));
  for (const output of [outputOf('1021994'), outputOf('6969'), outputOf('ef53', ...many)])
    expect(parseFileSurvey(output)).toMatchObject({ doubtful: undefined });
});

test('a truncated file survey is rejected', () => {
  expect(parseFileSurvey(outputOf('ef53').replace('end 16', ''))).toBeUndefined();
});
