// Starts real databases for the rows of the table of advice.
import type { Stage } from '../scenario.ts';
import { headlessService, sized, withMemory } from '../test-set.ts';
import { probing, STS } from './situation.ts';

export function server(image: string, script: string, probe: string) {
  const container = {
    image,
    command: ['sh', '-c', script],
    ...withMemory('512Mi'),
    ...probing(probe),
  };
  return { ...STS, container, claims: { data: sized('512Mi') } };
}

export async function startMembers({ db, namespace }: Stage, options: object, replicas: number) {
  const { spec, ...service } = headlessService('db');
  await namespace.apply([{ ...service, spec: { ...spec, publishNotReadyAddresses: true } }]);
  await db.apply({ ...options, spec: { replicas, updateStrategy: { type: 'OnDelete' } } });
  await db.running(Array.from({ length: replicas }, (_, ordinal) => ordinal));
}

/** Replaces a member's pod with one that runs another script. */
export async function restartWith({ db, namespace }: Stage, options: object, ordinal = 0) {
  await db.apply(options);
  await namespace.deletePod(db.podName(ordinal));
  await namespace.until(
    'the member is ready',
    () => db.pod(ordinal)?.status?.containerStatuses?.[0]?.ready,
  );
}

/** The pod with those logs is replaced by the repair. */
export const CRASH = {
  reasons: ['ContainerCrashes'],
  declines: /See the logs/,
  ownsServices: true,
} as const;

export const NOBODY = { runAsUser: 65_534, runAsGroup: 65_534, fsGroup: 65_534 };
export const postgres = (first = '') =>
  server(
    'postgres:17',
    `${first} [ -e /data/pg ] || initdb -D /data/pg --no-sync -U postgres -A trust; exec postgres -D /data/pg -k /tmp`,
    'pg_isready -h 127.0.0.1 -U postgres',
  );
export const sql = ({ db }: Stage, text: string) =>
  db.shell(0, `psql -h 127.0.0.1 -U postgres -Atc '${text}'`);
