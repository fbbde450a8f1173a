// Watches a healthy MongoDB between two reconciliations, without requests to the API server. It
// polls the members over the connections of the last reconciliation, and never acts: any change or
// doubt leads to a reconciliation, which reads everything again.
import { ordinalSets, pods, secrets, services, type KubernetesObject } from 'ordinalset';
import { readReport, type MemberReport } from './member-report.ts';
import type { MongoDB } from './mongodb-kind.ts';
import { keyfileSecretName, nameOf, namespaceOf, OWNER_LABEL, userSecretName } from './names.ts';
import type { MemberSessions, MongoDBContext } from './observe.ts';
import type { ObservedReplicaSet } from './observed-replica-set.ts';

type Caches = Pick<MongoDBContext, 'cached'>;

export interface IdleWatch {
  /** The result of `cachedVersions` before the last reconciliation. */
  readonly versions: string;
  readonly reports: ObservedReplicaSet['reports'];
  readonly sessions: MemberSessions;
  /** Closes the connections, and ends the watch. */
  readonly end: () => void;
}

/** Changes whenever the MongoDB or one of its cached objects does. */
export function cachedVersions(mongodb: MongoDB, { cached }: Caches): string {
  const name = { namespace: namespaceOf(mongodb), name: nameOf(mongodb) };
  const isOwn = ({ metadata }: KubernetesObject) => metadata.labels?.[OWNER_LABEL] === name.name;
  const objects = [
    mongodb,
    cached(ordinalSets).get(name),
    cached(services).get(name),
    ...cached(pods).list(name.namespace).filter(isOwn),
    ...cached(secrets).list(name.namespace).filter(isOwn),
  ];
  return objects.map((object) => object?.metadata.resourceVersion).join();
}

/** Whether every member answers in time, and reports what it did before. */
export async function areMembersUnchanged(
  { reports, sessions, end }: IdleWatch,
  { clock, timeoutMs }: Pick<MongoDBContext, 'clock'> & { readonly timeoutMs: number },
): Promise<boolean> {
  const timer = clock.schedule(timeoutMs, end);
  const polls = [...sessions].map(async ([ordinal, run]) => {
    const before = reports.get(ordinal);
    return before !== undefined && stateText(before) === stateText(await readReport(run));
  });
  const answers = await Promise.all(polls).catch(() => [false]);
  timer.cancel();
  return answers.every(Boolean);
}

/** A report without the times, which change with every write and heartbeat. */
function stateText({ peers, date: _date, lastWrite: _lastWrite, ...rest }: MemberReport): string {
  const states = peers?.map(({ stateStr }) => stateStr);
  return JSON.stringify({ ...rest, config: rest.config?.version, states });
}

/** Secrets that the user has created lack our label, so no cache reports their changes. */
export function watchUserSecrets(mongodb: MongoDB, context: MongoDBContext, end: () => void): void {
  const { cached, client, signal } = context;
  const namespace = namespaceOf(mongodb);
  const names = [
    keyfileSecretName(mongodb),
    ...mongodb.spec.users.map(({ name }) => userSecretName(mongodb, name)),
    mongodb.spec.tls?.secretName,
  ];
  for (const name of names) {
    if (name === undefined) continue;
    const owner = cached(secrets).get({ namespace, name })?.metadata.labels?.[OWNER_LABEL];
    if (owner === nameOf(mongodb)) continue;
    client
      .resource(secrets)
      .watch(
        { namespace, fieldSelector: `metadata.name=${name}` },
        { event: ({ type }) => (type === 'MODIFIED' || type === 'DELETED') && end(), end },
        { signal },
      )
      .catch(end);
  }
}
