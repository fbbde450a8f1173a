// Answers the calls with which a backup makes a Redis save, because no server runs in a simulated
// pod. The container's variable PRETEND lists its traits: `locked`, `full`, `not-first` (it is not
// process 1), `no-pause` (it refuses `CLIENT PAUSE`), `no-shell` and `has-keys`.
import type { Container } from '../../../src/core/api/generated/types.ts';
import { ExecFailure, type ExecCommand } from '../../../src/core/client/exec-stream.ts';
import { PART } from '../../../src/tools/databases/redis/redis-container.ts';

/** Returns the output, or undefined if the call does not concern a Redis. */
export function pretendRedis(container: Container, call: ExecCommand): string | undefined {
  const traits = container.env?.find(({ name }) => name === 'PRETEND')?.value?.split(',') ?? [];
  const [program] = call.command;
  if (traits.includes('no-shell') && program !== 'redis-cli')
    throw new ExecFailure(`exec: "${program}": executable file not found in $PATH`);
  const script = call.command.at(-1) ?? '';
  if (program !== 'redis-cli' && !script.includes(PART)) return undefined;
  const line = [...(container.command ?? []), ...(container.args ?? [])].join('|');
  const directory = /--dir\|([^|]+)/.exec(line)?.[1] ?? container.workingDir ?? '/data';
  const toSave = line.includes('--rename-command|BGSAVE')
    ? 'ERROR,"ERR unknown command"'
    : '"Background saving started"';
  const isUnpaused = traits.includes('no-pause') && `${call.stdin as string}`.includes('PAUSE');
  const answer = [
    isUnpaused ? 'ERROR,"ERR syntax error"' : '',
    `"dir","${directory}"`,
    `"save","${/--save(\|(\||$)| '')/.test(line) ? '' : '3600 1'}"`,
    typeof call.stdin === 'string' && call.stdin.includes('BGSAVE') ? toSave : '',
    `aof_enabled:${Number(/appendonly.yes/.test(line))}`,
    traits.includes('has-keys') ? 'db0:keys=1' : '',
    'run_id:1\nrdb_changes_since_last_save:1\nrdb_last_bgsave_status:ok\nused_memory:1000000',
  ];
  const parts = {
    self: '/\nPid: 2\n',
    process: `\nPid: ${traits.includes('not-first') ? 7 : 1}\n\0redis-server *:6379`,
    answer: traits.includes('locked') ? 'ERROR,"NOAUTH"' : answer.join('\n'),
    space: `disk 1 1 ${traits.includes('full') ? 1 : 9999} 1% /`,
  };
  if (program === 'redis-cli') return parts.answer;
  const printed = Object.entries(parts).filter(([name]) => script.includes(`part ${name}`));
  return [...printed, ['end', '']].map(([name, text]) => `\n${PART} ${name}\n${text}`).join('');
}
