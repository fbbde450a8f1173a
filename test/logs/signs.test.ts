// Holds the signs of `ordinal why` against the logs of real servers, which record.sh has recorded.
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { LOGGED_CAUSES } from '../../src/tools/catalog/plan/log-signs.ts';
import { podNamed } from '../../src/tools/explain/plan/objects.fixture.ts';
import { loggedCause } from '../../src/tools/explain/plan/pods/logged-cause.ts';

const logsIn = (folder: string) =>
  readdirSync(new URL(folder, import.meta.url)).map((name) => ({
    name,
    log: readFileSync(new URL(`${folder}/${name}`, import.meta.url), 'utf8'),
  }));

const pod = podNamed('db-0', { container: { securityContext: { readOnlyRootFilesystem: true } } });

test.for(logsIn('healthy'))('no run of the healthy $name shows a cause', ({ log }) => {
  const runs = log.split(/^---\n/m).filter(Boolean);
  expect(runs).toHaveLength(3);
  for (const run of runs) expect(loggedCause(pod, 'c', run)).toBeUndefined();
  // Only the wait for other members may look like trouble, until a later line ends it.
  const signs = LOGGED_CAUSES.filter(({ endedBy }) => !endedBy).map(({ sign }) => sign);
  expect(log.split('\n').filter((line) => signs.some((sign) => sign.test(line)))).toEqual([]);
});

test.for(logsIn('damaged'))('the overwritten files of $name are recognized', ({ log }) => {
  expect(loggedCause(pod, 'c', log)?.cause).toBe('damage');
});

test.for([
  ['zookeeper', /LEADER ELECTION TOOK|Peer state changed: following/],
  ['nats', /cluster metadata leader/],
] as const)('%s lacks a quorum until it has a leader', ([name, elected]) => {
  const log = readFileSync(new URL(`healthy/${name}.txt`, import.meta.url), 'utf8');
  expect(loggedCause(pod, 'c', log.slice(0, log.search(elected)))?.cause).toBe('quorum');
});
