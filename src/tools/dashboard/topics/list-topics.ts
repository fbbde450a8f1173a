// The topics of the lists that can be searched. Their counts include the rows that are not shown.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { WriteStep } from '../../explain/written.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { VolumeUse } from '../cluster/volume-use.ts';
import { factsIn, refOf } from '../cluster/workloads.ts';
import { HIGH_PERCENT } from '../high-usage.ts';
import type { Filter, Ref, StatusList, StatusTone, TruncatedList, VolumeRow } from '../protocol.ts';
import { search } from '../search-rows.ts';
import { nodeRow } from '../views/node-rows.ts';
import { serviceRow } from '../views/service-rows.ts';
import { snapshotRows } from '../views/snapshot-rows.ts';
import { unusedAmong, volumeRows } from '../views/volume-rows.ts';
import { byName } from '../views/workload-view.ts';
import { sendOnChange, type Channel, type Handlers } from './topic.ts';

/** The maximum number of listed rows. Search finds the rest. */
const LISTED_MAX = 200;

export function listTopics(
  state: ClusterState,
  { write, volumeUse }: { readonly write: WriteStep; readonly volumeUse: VolumeUse },
): Handlers<'volumes' | 'snapshots' | 'services' | 'nodes'> {
  const { cache } = state;
  const { snapshots, services, nodes, pods } = cache.kinds;
  const show = <Data>(channel: Channel<Data>, view: () => Data) =>
    sendOnChange(state, channel, () => (cache.hasSynced ? view() : undefined));
  const factsOf = (object: KubernetesObject) =>
    factsIn(cache, namespaceOf(object), state.circumstances());
  return {
    volumes: (filter, channel) =>
      show(channel, () => {
        const facts = volumeUse.read();
        // The heading is about the chosen namespace, whatever the search finds.
        const all = volumeRows(facts, state.usage).filter((row) => isIn(filter, placeOf(row)));
        const rowOf = (row: VolumeRow) => ({ ...row, namespace: placeOf(row), related: row.whose });
        return {
          ...listed(search(all, filter.search, rowOf)),
          unused: unusedAmong(all),
          nearlyFull: all.filter(({ full = 0 }) => full >= HIGH_PERCENT).length,
          unknown: facts.unknown,
        };
      }),
    snapshots: (filter, channel) =>
      show(channel, () => {
        const all = snapshotRows(inOrder(snapshots.list(), filter));
        return listed(search(all, filter.search, (row) => ({ ...row, related: row.claim ?? '' })));
      }),
    services: (filter, channel) =>
      show(channel, () =>
        badFirst(
          found(services.list(), filter).map((one) => serviceRow(one, factsOf(one), write)),
          filter,
        ),
      ),
    nodes: (filter, channel) =>
      show(channel, () => {
        const rows = found(nodes.list(), filter).map((node) => nodeRow(node, factsOf(node), write));
        const place = pods.namespace === undefined ? '' : ` of namespace ${pods.namespace}`;
        return badFirst(
          rows.map((row) => ({ ...row, summary: row.summary + place })),
          filter,
        );
      }),
  };
}

const isIn = (filter: Filter, namespace: string) =>
  !filter.namespace || filter.namespace === namespace;

/** A released volume belongs to the namespace of its former PVC. */
const placeOf = ({ namespace, formerNamespace }: VolumeRow) => formerNamespace ?? namespace;

const inOrder = <T extends KubernetesObject>(objects: readonly T[], filter: Filter): T[] =>
  objects
    .filter((object) => isIn(filter, namespaceOf(object)))
    .sort(
      (left, right) =>
        byName(namespaceOf(left), namespaceOf(right)) || byName(nameOf(left), nameOf(right)),
    );

const found = <T extends KubernetesObject>(objects: readonly T[], filter: Filter): T[] =>
  search(inOrder(objects, filter), filter.search, refOf);

/** A row with exactly the searched name comes even before those, and so is never cut off. */
function badFirst<T extends Ref & { readonly tone: StatusTone }>(
  rows: T[],
  filter: Filter,
): StatusList<T> {
  const bad = rows.filter(({ tone }) => tone === 'bad');
  const all = [...bad, ...rows.filter(({ tone }) => tone !== 'bad')];
  return { ...listed(search(all, filter.search, (row) => row)), bad: bad.length };
}

const listed = <T>(rows: readonly T[]): TruncatedList<T> => ({
  rows: rows.slice(0, LISTED_MAX),
  total: rows.length,
});
