// The programs that join servers into a cluster. They are apart from the databases, so that a
// container with Patroni stays PostgreSQL for every check.
import { CATALOG } from './catalog.ts';
import type { ClusteringProgram } from './clustering-program.ts';
import { GALERA } from './clustering/galera.ts';
import { KEEPER } from './clustering/keeper.ts';
import { PATRONI } from './clustering/patroni.ts';
import { SENTINEL } from './clustering/sentinel.ts';

export const CLUSTERING_PROGRAMS: readonly ClusteringProgram[] = [
  GALERA,
  KEEPER,
  PATRONI,
  SENTINEL,
];

/** Those of all entries, for the signs that count in any image. */
export const PEER_FACTS = [...CLUSTERING_PROGRAMS, ...CATALOG].map(({ peers }) => peers);
