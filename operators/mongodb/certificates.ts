// The certificate of the members, which they show to clients and to each other.
import {
  dnsNames,
  keepCertificates,
  publishAuthorities,
  type Certificates,
  type Pod,
} from 'ordinalset';
import {
  desiredOrdinals,
  hostOf,
  labelsOf,
  memberTlsSecretName,
  nameOf,
  namespaceOf,
  podName,
  PORT,
  TLS_DIR,
  trailingOrdinalOf,
} from './names.ts';
import type { MongoDBContext, MemberSessions } from './observe.ts';
import type { ObservedReplicaSet } from './observed-replica-set.ts';
import { stageOf } from './pod-stage.ts';

/** Returns undefined for a MongoDB without TLS. */
export async function syncCertificates(
  { mongodb, pods }: ObservedReplicaSet,
  sessions: MemberSessions,
  context: MongoDBContext,
): Promise<Certificates | undefined> {
  const { tls, clusterDomain } = mongodb.spec;
  if (!tls) return undefined;
  const ordinals = desiredOrdinals(mongodb);
  const service = { service: nameOf(mongodb), namespace: namespaceOf(mongodb), clusterDomain };
  const podNames = ordinals.map((ordinal) => podName(mongodb, ordinal));
  const names = [...dnsNames({ ...service, pods: podNames }), 'localhost', '127.0.0.1'];
  // A member that is about to leave still has to be reached.
  const requiredNames = [...ordinals, ...pods.keys()].map((ordinal) => [
    hostOf(mongodb, ordinal).replace(`:${PORT}`, ''),
  ]);
  const members = {
    secretName: memberTlsSecretName(mongodb),
    pods: [...pods.values()].filter((pod) => stageOf(pod).tlsMode !== 'disabled'),
    container: 'mongod',
    directory: TLS_DIR,
    async reload(pod: Pod) {
      const run = sessions.get(trailingOrdinalOf(pod.metadata.name));
      if (!run) throw new Error('it does not respond');
      await run({ rotateCertificates: 1 });
    },
  };
  const storage = {
    client: context.client,
    owner: mongodb,
    goesWithOwner: false,
    labels: labelsOf(mongodb),
  };
  const { served, state } = await keepCertificates(
    { tls, names, requiredNames, members, storage },
    context,
  );
  const conflict = served && (await publishAuthorities(served.ca, storage));
  return { served, state: conflict ?? state };
}
