import { Command } from 'commander';
import { expect, test } from 'vitest';
import { usesRepository } from './repository-options.ts';

const withApp = (flag: string) =>
  new Command()
    .option('--app <name>')
    .option(`${flag} <value>`)
    .parse(['--app', 'shop/db', flag, 'value'], { from: 'user' });

test('--setup can be used with --app', () => {
  expect(usesRepository(withApp('--setup'))).toBe(true);
});

test.for(['--set', '--set-string', '--set-file'])('%s is refused with --app', (flag) => {
  expect(() => usesRepository(withApp(flag))).toThrow(`leave out ${flag}`);
});
