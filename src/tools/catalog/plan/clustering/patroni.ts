// Patroni, also in Zalando's image Spilo.
import type { ClusteringProgram } from '../clustering-program.ts';
import { POSTGRESQL } from '../databases/postgresql.ts';

export const PATRONI: ClusteringProgram = {
  name: 'Patroni',
  database: POSTGRESQL,
  image: /patroni|\bspilo\b/,
  executable: /patroni(\.py)?/,
  command: /[\s/]patroni +\S{1,200}\.ya?ml\b/,
  variable: /^(PATRONI_(NAME|SCOPE|CONFIGURATION)|SPILO_CONFIGURATION)=/,
  peers: { stored: false },
  clause: 'Patroni replicates between them',
  managesServer: true,
};
