// The steps for a Cassandra that Ordinal's operator runs.
import { type ConfigMap } from '../../../core/api/generated/types.ts';
import { namespaceOf } from '../../../core/api/meta/object.ts';
import { type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { quoted, type Command } from '../../../core/base/pure/command.ts';
import { owningDatabaseOf } from '../../members/plan/databases-of-set.ts';
import { type DatabaseSteps } from '../steps.ts';

export const CASSANDRA_STEPS: DatabaseSteps = {
  beforeRefresh(_, { live, again, mayReach, isIsolated }) {
    const isOwn = owningDatabaseOf(live)?.kind === 'Cassandra';
    if (isOwn && !mayReach && !isIsolated) throw reachError(live, again);
  },
  operated: {
    kind: 'Cassandra',
    identityConfigMapOf: (name) => `${name}-ring`,
    identitiesIn: (objects) =>
      objects.flatMap((ring) => (ring as ConfigMap).data?.['host-ids']?.match(/.+/g) ?? []),
  },
};

function reachError(set: AnySet, again: Command): OrdinalError {
  const message = `with the original's data, the nodes of Cassandra ${namespaceOf(set)}/${owningDatabaseOf(set)?.name} would try to connect to those of the original, so nothing was changed`;
  const anyway = { ...again, args: [...again.args, '--may-reach-original'] };
  const action = `only a copy from --isolated makes no attempt. The original rejects these connections, because the copy has other TLS keys; to accept them, run ${quoted(anyway)}`;
  return new OrdinalError('ORD_RESTORE_REACH', message, { action });
}
