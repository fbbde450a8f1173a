// Answers the scripts with which a backup makes a Redis save, because no server runs in a simulated
// pod. The container's variable PRETEND chooses a fault: `locked` or `full`.
import type { Container } from '../../../src/core/api/generated/types.ts';
import { PART } from '../../../src/tools/backup/create/databases/redis/redis-container.ts';

export function pretendRedis(container: Container, script: string, input: unknown): string {
  const fault = container.env?.find(({ name }) => name === 'PRETEND')?.value;
  const line = [...(container.command ?? []), ...(container.args ?? [])].join('|');
  const directory = /--dir\|([^|]+)/.exec(line)?.[1] ?? container.workingDir ?? '/data';
  const answer = [
    `"dir","${directory}"`,
    `"save","${/--save(\|(\||$)| '')/.test(line) ? '' : '3600 1'}"`,
    String(input).includes('BGSAVE') ? '"Background saving started"' : '',
    `aof_enabled:${Number(/appendonly.yes/.test(line))}`,
    'run_id:1\nrdb_changes_since_last_save:1\nrdb_last_bgsave_status:ok\nused_memory:1000000',
  ];
  const parts = {
    self: '/\nPid: 2\n',
    process: '\nPid: 1\n\0redis-server *:6379',
    answer: fault === 'locked' ? 'ERROR,"NOAUTH"' : answer.join('\n'),
    space: `disk 1 1 ${fault === 'full' ? 1 : 9999} 1% /`,
  };
  const printed = Object.entries(parts).filter(([name]) => script.includes(`part ${name}`));
  return [...printed, ['end', '']].map(([name, text]) => `\n${PART} ${name}\n${text}`).join('');
}
