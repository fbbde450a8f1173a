// An index of the stored pods by node, kept in sync by a watch. Nothing is read or watched until a
// kubelet sends a request that needs it.
import type { Pod } from '../../../core/api/generated/types.ts';
import { pods } from '../../../core/api/resources.ts';
import type { Store, StoredEntry } from '../../storage/store.ts';
import { collectionPrefix } from '../registry/object-keys.ts';
import { storedObjectOf } from '../registry/stored-view.ts';

/** The pods on a node, mirror pods too. */
export type PodsOnNode = (node: string) => Iterable<Pod>;

/** Creates the index, which reads the store on first use. */
export function createNodePods(store: Store): PodsOnNode {
  let index: Map<string, Map<string, Pod>> | undefined;

  const load = () => {
    const fresh = new Map<string, Map<string, Pod>>();
    const prefix = collectionPrefix(pods, '');
    const { entries, revision } = store.list(prefix);
    for (const entry of entries) put(fresh, entry);
    store.watch(prefix, revision, {
      events(events) {
        for (const { type, entry, previous } of events) {
          if (previous) remove(fresh, previous);
          if (type === 'put') put(fresh, entry);
        }
      },
      // The watch ends if the store has stopped or the index failed. The next request then rebuilds
      // the index.
      end: () => (index = undefined),
    });
    return fresh;
  };

  return (node) => (index ??= load()).get(node)?.values() ?? [];
}

const nodeOf = ({ spec }: Pod) => spec?.nodeName ?? '';

function put(index: Map<string, Map<string, Pod>>, entry: StoredEntry): void {
  const pod = storedObjectOf<Pod>(entry).object;
  const node = nodeOf(pod);
  if (node === '') return;
  const onNode = index.get(node) ?? new Map<string, Pod>();
  index.set(node, onNode.set(entry.key, pod));
}

function remove(index: Map<string, Map<string, Pod>>, entry: StoredEntry): void {
  const node = nodeOf(storedObjectOf<Pod>(entry).object);
  const onNode = index.get(node);
  onNode?.delete(entry.key);
  if (onNode?.size === 0) index.delete(node);
}
