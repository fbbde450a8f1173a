import { Command } from 'commander';
import { expect, test } from 'vitest';
import { upCommand } from './commands/up.ts';
import { kindsOption, operatorsOption } from './options.ts';

const install = () =>
  new Command().addOption(operatorsOption()).addOption(kindsOption(['ordinalset']));

test.each([
  ['--with cassandra --with mongodb', install, { with: ['cassandra', 'mongodb'] }],
  ['--kinds statefulset', install, { kinds: ['statefulset'] }],
  ['--kinds ordinalset --kinds statefulset', install, { kinds: ['statefulset', 'ordinalset'] }],
  ['--controllers job', upCommand, { controllers: 'job' }],
  ['--controllers=* --controllers=-job', upCommand, { controllers: '*,-job' }],
  [
    '--feature-gates A=true,B=true --feature-gates B=false',
    upCommand,
    { featureGates: { A: true, B: false } },
  ],
])('repeated list options add up and replace the default: %s', (words, create, expected) => {
  const command = create();
  command.parseOptions(words.split(' '));
  expect(command.opts()).toMatchObject(expected);
});
