// What the user of a database remembers from watching the API. The user never knows which volume
// has the last writes: an oracle's help would hide a controller that has forgotten its leader.
import { storedObjectOf } from '../../src/cluster/apiserver/registry/stored-view.ts';
import type { Pod } from '../../src/core/api/generated/types.ts';
import { nameOf } from '../../src/core/api/meta/object.ts';
import { type AnySet, ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { isSurgeMember } from '../../src/core/api/ordinal/pod-identity.ts';
import { pods } from '../../src/core/api/resources.ts';
import type { History } from './history.ts';
import { ordinalOf } from './plan-rules.ts';
import { runningOrdinals } from './random-database.ts';

export const isPrimary = ({ metadata }: Pod) => metadata.labels?.['role'] === 'primary';

export class DatabaseUser {
  /** The user has taken all members offline at some time. */
  hasStoppedAll = false;
  /**
   * The member whose pod had the label last. Undefined for an extra member of an update: the set
   * created it, so the set has to bring it back.
   */
  lastPrimary: number | undefined;

  constructor(history: History) {
    history.onEvent(({ type, entry }, resource) => {
      if (type === 'delete') return;
      if (resource === ordinalSets) {
        this.hasStoppedAll ||= runningOrdinals(storedObjectOf<AnySet>(entry).object).length === 0;
      }
      const pod = resource === pods ? storedObjectOf<Pod>(entry).object : undefined;
      if (!pod || !isPrimary(pod)) return;
      this.lastPrimary = isSurgeMember(pod) ? undefined : ordinalOf(nameOf(pod));
    });
  }
}
