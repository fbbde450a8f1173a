// MySQL, with Percona's builds of it.
import type { Database } from '../database.ts';
import {
  OPERATOR_CANNOT_APPLY,
  claimRules,
  OPERATOR_IGNORES,
  PERCONA_FINALIZER,
  type Operator,
} from '../operator.ts';
import { STEPWISE_ADVICE } from '../upgrade-advice.ts';
import { perconaVolume } from '../vendor-volumes.ts';

const percona = (kind: string, section: string): Operator => ({
  name: "Percona's operator",
  kind,
  version: [`spec.${section}.image`],
  changes: [
    ...claimRules([`spec.${section}.volumeSpec.persistentVolumeClaim`], {
      smaller: OPERATOR_CANNOT_APPLY,
      otherClass: OPERATOR_IGNORES,
    }),
    {
      fields: [`spec.${section}.size`],
      when: 'loses-majority',
      severity: 'warning',
      effect: 'refuses fewer than three members unless spec.unsafeFlags allows them',
    },
  ],
  deletesClaims: PERCONA_FINALIZER,
  endings: ['-haproxy', '-proxysql', '-router', `-${section}`],
});

export const MYSQL = {
  name: 'MySQL',
  image: /^mysql\d*(-|$)|^percona(-server|-xtradb-cluster)?$/,
  versions: {
    // After 9.7, a version is a year and a month.
    patterns: [/-pxc(\d\.\d)/, /:(?:ps-)?((?:[589]|2[6-9]|3\d)(?:\.\d+){0,2})(?![\da-f])/],
    digits: 2,
    opens: 'next',
    series: ['5.5', '5.6', '5.7', '8.0', '8.4', '9.7'],
    mayRefuseLater: 3,
    latest: '26.7',
    floating: { lts: '9.7', innovation: '26.7' },
    opensFilesOf: { MariaDB: '5.5' },
    advice: STEPWISE_ADVICE,
  },
  files: {
    names: ['auto.cnf', 'ibdata1', 'ibtmp1', 'ib_logfile*', 'aria_log_control', '*.ibd'],
    alwaysWrites: true,
    option: /datadir/,
    query: 'SELECT @@datadir',
    further: [{ content: 'redo log', setting: /innodb[-_]log[-_]group[-_]home[-_]dir/ }],
    directories: {
      official: '/var/lib/mysql',
      Percona: '/var/lib/mysql',
      Bitnami: '/bitnami/mysql/data',
      'Red Hat': '/var/lib/mysql/data',
    },
    sources: {
      official: ['docker-library/mysql', 'Dockerfile.oracle'],
      Percona: ['percona/percona-docker', 'percona-server-8.0/Dockerfile'],
      Bitnami: ['bitnami/charts', 'bitnami/mysql/values.yaml'],
      'Red Hat': [
        'sclorg/mysql-container',
        'root-common/usr/share/container-scripts/mysql/common.sh',
      ],
    },
    volume: '/var/lib/mysql',
    owner: { user: 999 },
    vendorVolumes: [
      perconaVolume(/^percona(-server)?$/, 'percona-server-8.0', '/var/lib/mysql'),
      perconaVolume(/^percona-xtradb-cluster$/, 'percona-xtradb-cluster-8.0', '/var/lib/mysql'),
    ],
  },
  members: {
    standalone: { joinedBy: /replica|master|slave|server[-_]id|wsrep|galera|ndb/i },
    advice:
      'Make sure that the primary stays, and let the members of a Galera cluster or a replication group leave one by one.',
  },
  shutdown:
    'InnoDB writes its changed pages to disk before it stops, which takes long with a large buffer pool.',
  // MariaDB logs the same.
  crashRecovery: /InnoDB.*(Starting crash recovery|Database was not shut ?down normally)/,
  copiedFiles: /\bSST (received|complete)|xtrabackup|mariabackup/i,
  space: {
    filledBy:
      'binary logs. Once the server runs, remove those that no replica or backup needs with PURGE BINARY LOGS, and set binlog_expire_logs_seconds',
    neverDelete: 'ibdata1, the redo and undo logs or the binary logs by hand',
  },
  protocol: {
    name: 'mysql',
    ports: [3306],
    portName: /^(tcp-)?(mysql|mariadb)$/,
    command: /(^|[\s/])(mysqld|mariadbd)(_safe)?(\s|$)/,
    dataPath: /^\/(var\/lib\/mysql|bitnami\/(mysql|mariadb))(\/|$)/,
    portSetting: /^(MYSQL_TCP_PORT|(MYSQL|MARIADB)_PORT_NUMBER|port)$/,
    users: ['root'],
    defaultLogin: { user: 'root' },
    syncSettings: 'innodb_flush_log_at_trx_commit=1',
  },
  logSigns: [
    { sign: /Invalid MySQL server (up|down)grade|Unsupported redo log format/, cause: 'version' },
    {
      sign: /Data structure corruption|Database page corruption|Missing (MLOG|FILE)_CHECKPOINT/,
      cause: 'damage',
    },
    { sign: /ibdata1' must be writable|mysqld does not have the access rights/, cause: 'owner' },
    {
      sign: /not (be )?safe to bootstrap|safe_to_bootstrap to 1|failed to reach primary view|No nodes coming from prim view/i,
      cause: 'membership',
      endedBy: /New COMPONENT: primary = yes|Synchronized with group/,
      advice:
        'All members were down, and none may bootstrap the Galera cluster again. Find the member with the highest sequence number, set safe_to_bootstrap: 1 in its grastate.dat, and start it once with --wsrep-new-cluster. After a crash, grastate.dat has -1, and `mariadbd --wsrep-recover` (or `mysqld --wsrep-recover`) prints the number. For the next time, let the entry point do that, or use an operator that does.',
    },
  ],
  operators: [
    percona('PerconaXtraDBCluster.pxc.percona.com', 'pxc'),
    percona('PerconaServerMySQL.ps.percona.com', 'mysql'),
  ],
  otherKinds: /^(InnoDBCluster|MySQL(Cluster)?)\./i,
  peers: {
    stored: false,
    primarySetting: 'SOURCE_HOST or MASTER_HOST',
    strandedReplica: {
      sign: /Got fatal error 1236 from (master|source)/,
      endedBy: /connected to (master|source)/,
    },
    opensUnnamed: [/\.cnf$/],
    ties: [
      { sign: /group[-_]replication/i, clause: 'they form a replication group' },
      { sign: /\b(orchestrator|xenon)\b/i, clause: 'a failover manager runs beside them' },
    ],
  },
  clients: /mysql(dump|pump|admin)|mariadb-(dump|admin)|(xtra|maria)backup/,
  dumpedBy: /mysql(dump|pump)|mariadb-(dump|backup)|mariabackup|mydumper|xtrabackup|mysql-backup/,
} satisfies Database;
