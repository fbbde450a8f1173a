// What `why` can explain only for one database. Each function is called for every set, and returns
// undefined for those of other programs.
import type { Pod } from '../../../../core/api/generated/types.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import type { ClusterFacts } from '../facts.ts';
import type { Reason, Step } from '../reason.ts';
import { explainGaleraWait } from './galera.ts';
import { patroniFailoverStep } from './postgresql.ts';

interface DatabaseExplanations {
  /** Why no member is ready. After `opens`, all of them have a pod and a DNS name. */
  readonly whenAllDown?: (
    down: { set: AnySet; pods: readonly Pod[]; opens: readonly Step[] },
    facts: ClusterFacts,
  ) => Reason | undefined;
  /** The step with which a set gets a leader again. */
  readonly withoutLeader?: (set: AnySet, pods: readonly Pod[]) => Step | undefined;
}

export const DATABASE_EXPLANATIONS: readonly DatabaseExplanations[] = [
  { whenAllDown: explainGaleraWait },
  { withoutLeader: patroniFailoverStep },
];
