// Indexes the cluster IPs and node ports in use. A watch keeps the index current, because every
// Service write needs it and there may be thousands of Services.
import type { Service } from '../../../core/api/generated/types.ts';
import { services } from '../../../core/api/resources.ts';
import type { Store, StoredEntry } from '../../storage/store.ts';
import { collectionPrefix } from './object-keys.ts';
import { storedObjectOf } from './stored-view.ts';

/** The key of a port in the index, which also holds addresses. */
export function portKey(port: number): string {
  return `port ${port}`;
}

function valuesOf(entry: StoredEntry | undefined): string[] {
  const {
    clusterIPs = [],
    ports = [],
    healthCheckNodePort,
  } = (entry && storedObjectOf<Service>(entry).object.spec) ?? {};
  const numbers = [...ports.map(({ nodePort }) => nodePort), healthCheckNodePort];
  return [...clusterIPs, ...numbers.flatMap((port) => (port ? [portKey(port)] : []))];
}

/**
 * Returns a function that tests whether a stored Service uses a cluster IP or a node port
 * (`portKey`). The store is read on first use.
 */
export function createIpOrPortInUseCheck(store: Store): (value: string) => boolean {
  const prefix = collectionPrefix(services, '');
  /** A count for each value, because ports of two protocols may share a number. */
  let counts: Map<string, number> | undefined;

  const follow = () => {
    const fresh = new Map<string, number>();
    const add = (entry: StoredEntry | undefined, change: 1 | -1) => {
      for (const value of valuesOf(entry)) {
        const count = (fresh.get(value) ?? 0) + change;
        if (count === 0) fresh.delete(value);
        else fresh.set(value, count);
      }
    };
    const { entries, revision } = store.list(prefix);
    for (const entry of entries) add(entry, 1);
    store.watch(prefix, revision, {
      events(events) {
        for (const { type, entry, previous } of events) {
          add(previous, -1);
          if (type === 'put') add(entry, 1);
        }
      },
      end: () => (counts = undefined),
    });
    return fresh;
  };
  return (value) => (counts ??= follow()).has(value);
}
