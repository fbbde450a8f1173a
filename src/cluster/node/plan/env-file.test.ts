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
])('%s is %j', (key, value) => expect(envFileValue(FILE, key)).toBe(value));

test.each(['A=b', 'A = "b"', "A ='b'", "A= 'b'", "A='b'c", "A='b'#c", "A='b", 'A', "='b'"])(
  'a shell would read %s in another way, so it is refused',
  (line) => expect(() => envFileValue(`\n${line}\nB='c'`, 'B')).toThrow('at line 2'),
);
