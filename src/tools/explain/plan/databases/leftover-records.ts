// Explains a Patroni that waits for ever, because its records have outlived all its PVCs.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { isClaimOfSet } from '../../../../core/api/ordinal/members.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { memberPodsOf } from '../../../../statefulset/controller/plan/observed-set.ts';
import { PATRONI } from '../../../catalog/plan/clustering/patroni.ts';
import { runsProgram } from '../../../catalog/plan/data/runs-program.ts';
import { patroniRecordsAmong } from '../../../catalog/plan/patroni-records.ts';
import { objectArguments, plainKubectl } from '../command.ts';
import { logKey, type ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';

const WAITS = /waiting for leader to bootstrap/;

/** A running Patroni of a set that has no ready member. Its log shows what it waits for. */
export function unreadyPatroniOf(set: AnySet, pods: readonly Pod[]) {
  const members = memberPodsOf(set, pods);
  const pod = members.some(isUp)
    ? undefined
    : members.find((one) => one.status?.phase === 'Running');
  const container = pod?.spec?.containers.find((one) => runsProgram(one, PATRONI));
  return pod && container && { pod, container: container.name };
}

const createdMs = ({ metadata }: KubernetesObject) => parseTime(metadata.creationTimestamp) ?? NaN;

export function explainLeftoverRecords(set: AnySet, facts: ClusterFacts): Reason[] {
  const { logs, objects = [] } = facts.coordination ?? {};
  const server = logs && unreadyPatroniOf(set, facts.pods);
  if (!server || !WAITS.test(logs.get(logKey(server.pod, server.container)) ?? '')) return [];
  const claims = (facts.claims ?? []).filter((claim) => isClaimOfSet(set, nameOf(claim)));
  const near = objects.filter((object) => namespaceOf(object) === namespaceOf(set));
  const old = patroniRecordsAmong(set, near).filter((record) =>
    claims.every((claim) => createdMs(record) < createdMs(claim)),
  );
  if (claims.length === 0 || !old[0]) return [];
  const { kind } = old[0];
  const restore = makeReason('RecordsOutlivedData', {
    message: `Patroni waits for a leader, because the ${kind} ${old.map(nameOf).join(', ')} is older than all PVCs of the set, and says that the database exists`,
    opens: 'lost volumes look the same, so if the set should have its earlier data, restore that:',
    commands: [
      { program: 'ordinal', args: ['restore', 'SOURCE', ...objectArguments(set), '--in-place'] },
    ],
  });
  // A Service needs the Endpoints that have its name, and Patroni creates them again.
  const words = old.map((record) => `${kind.toLowerCase()}/${nameOf(record)}`);
  const anew = {
    how: 'only if you mean to start with an empty database, as after a reinstallation, delete those records:',
    commands: [plainKubectl('delete', ...words, '-n', namespaceOf(set))],
  };
  return [{ ...restore, opens: [...restore.opens, anew] }];
}
