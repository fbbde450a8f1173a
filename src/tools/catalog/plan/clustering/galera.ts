// Galera, which is a library in the server of MySQL or MariaDB.
import type { ClusteringProgram } from '../clustering-program.ts';
import { MYSQL } from '../databases/mysql.ts';

export const GALERA: ClusteringProgram = {
  name: 'Galera',
  database: MYSQL,
  image: /(galera|xtradb-cluster)[^/]*$/,
  setting: {
    sign: /gcomm:\/\/|GALERA_CLUSTER|wsrep[-_]cluster/i,
    readBy: /mysql|maria|percona|galera|garbd/,
    off: /wsrep[-_]on\W{1,5}(off|0|false)\b/i,
  },
  peers: { stored: false, arbiterSetting: /\bgarbd\b/ },
  clause: 'they form a Galera cluster',
};
