// Where Patroni records which member may lead. Without that, it promotes the first one to start,
// even if it lags. Pure.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { podNameOf, runningOrdinalsOf } from '../../../core/api/ordinal/members.ts';
import { quoted } from '../../../core/base/pure/command.ts';
import { PATRONI } from '../../catalog/plan/clustering/patroni.ts';
import { memberSettingsOf } from '../../members/plan/member-settings.ts';
import { kubectl } from '../object-commands.ts';
import type { StateElsewhere } from '../steps.ts';

/** A variable such as PATRONI_ETCD3_HOSTS, or the key `hosts` in a section such as `etcd3`. */
const STORE_HOST =
  /\b(?:PATRONI_)?(?:etcd3?|consul|zookeeper|exhibitor)(?:_(?:hosts?|url|srv)=|"?:[^]{0,200}?\b(?:hosts?|url|srv)"?:)[\s"'[-]*(?:\w+:\/\/)?([\w.-]+)/i;
const RAFT = /PATRONI_RAFT_|^\s*raft:/m;

/** A Service has the same name in the other cluster, but leads to another store there. */
const isInCluster = (host: string, namespace: string) =>
  !host.includes('.') || /\.svc(\.|$)|^127\./.test(host) || host.endsWith(`.${namespace}`);

export function patroniStateElsewhere(
  set: AnySet,
  objects: readonly KubernetesObject[],
): StateElsewhere | undefined {
  const { programs, all } = memberSettingsOf(set, objects);
  if (!programs.includes(PATRONI) || RAFT.test(all)) return undefined;
  const host = STORE_HOST.exec(all)?.[1];
  if (host !== undefined && !isInCluster(host, namespaceOf(set))) return undefined;
  const place = host ?? 'no ConfigMap or Endpoints that you may read';
  const first = podNameOf(set, runningOrdinalsOf(set)[0] ?? 0);
  return {
    host,
    message: `Patroni records in ${place} which member of ${nameOf(set)} may lead, and the move cannot bring that along, so a member that lags could become the primary`,
    remedy: `make ${first} the leader with \`patronictl switchover\`, run ${quoted(kubectl('scale', set, '--replicas=1'))}, move the set, and scale it up again. If both clusters reach the same store, confirm the move in a terminal`,
  };
}
