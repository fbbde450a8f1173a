// A scenario is something that a user does with Ordinal, and what must be true afterwards.
import type { Cluster } from './cluster.ts';
import type { Profile } from './profiles.ts';
import type { TestNamespace } from './test-namespace.ts';
import type { TestSet } from './test-set.ts';

export interface Scenario {
  readonly name: string;
  /** The rows that it proves of the table in docs/guides/ordinalset.md, by their first cell. */
  readonly rows?: readonly string[];
  /** Default: the four basic profiles. */
  readonly profiles?: readonly Profile[];
  /** It disturbs nodes or needs much CPU, so no other scenario runs at the same time. */
  readonly runsAlone?: boolean;
  /** It runs only if it or this group is named, because the group takes long. */
  readonly group?: 'operators' | 'rows' | 'sound';
  /** Default: 15 minutes. */
  readonly timeoutMs?: number;
  readonly needsRealCluster?: boolean;
  readonly needsEmbeddedCluster?: true;
  /** The quick part leaves it out, to stay quick. */
  readonly onlyInFullRun?: true;
  /** It runs before anything of Ordinal is installed, and its sets are StatefulSets. */
  readonly withoutController?: true;
  /** On the real cluster, it runs once more `withoutController`, as `NAME-sts`. */
  readonly alsoWithoutController?: true;
  /** Its backups are in restic, on MinIO. Only the real cluster has that. */
  readonly usesRestic?: true;
  /** On the real cluster, it runs once more with `usesRestic`, as `NAME-restic`. */
  readonly alsoWithRestic?: true;
  readonly needsPeer?: boolean;
  /** The programs of the machine cannot replace its images, so the quick part leaves it out. */
  readonly needsImages?: true;
  /** It runs `helm`, so the quick part leaves it out. */
  readonly needsHelm?: true;
  /** Images of test/real/images.sh, besides busybox. */
  readonly images?: readonly string[];
  /** The files that its application changes by itself, which the ledger cannot count. */
  readonly changing?: RegExp;
  run(stage: Stage): Promise<void>;
}

export interface Stage {
  readonly cluster: Cluster;
  readonly namespace: TestNamespace;
  /** The set `db` in the namespace. It does not exist yet. */
  readonly db: TestSet;
  /** An empty directory on this machine. */
  readonly directory: string;
  /** Where its backups go: that directory, or a restic location. */
  readonly location: string;
  /** Creates another namespace with the same profile. Its name ends with `other` by default. */
  readonly otherNamespace: (ending?: string) => Promise<TestNamespace>;
  /** Starts an empty real cluster. It gets the profile's addons, but not their storage drivers. */
  readonly secondCluster: () => Promise<Cluster>;
  /** Creates the same namespace in a second cluster, which is always an embedded one. */
  readonly peerNamespace: () => Promise<TestNamespace>;
  /**
   * Waits until the scenario has reached this step in all profiles, and then runs `action` once.
   * It is only for scenarios that run alone.
   */
  readonly together: (step: string, action: () => Promise<unknown>) => Promise<void>;
  /** Undoes such an action when the scenario has ended in all profiles, however it ended. */
  readonly afterwards: (cleanUp: () => Promise<unknown>) => void;
}
