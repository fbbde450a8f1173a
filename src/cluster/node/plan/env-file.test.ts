import { expect, test } from 'vitest';
import { envFileValue } from './env-file.ts';

const FILE = `# made by an init container

  FIRST='one # no comment' # a comment
LINES='two
lines='
EMPTY=''
NONE= # nothing
LAST='$HOME "\\n"'`;

test.each([
  ['FIRST', 'one # no comment'],
  ['LINES', 'two\nlines='],
  ['EMPTY', ''],
  ['NONE', ''],
  ['LAST', '$HOME "\\n"'],
  ['lines', undefined],
])('the variable %s of an env file has the value %j', (key, value) =>
  expect(envFileValue(FILE, key)).toBe(value),
);

test.each(['A=b', 'A = "b"', "A ='b'", "A= 'b'", "A='b'c", "A='b'#c", "A='b", 'A', "='b'"])(
  'the env file line %s is refused, because a shell would read it differently',
  (line) => expect(() => envFileValue(`\n${line}\nB='c'`, 'B')).toThrow('at line 2'),
);
