// InfluxDB.
import type { Database } from '../database.ts';
import { DUMP_ADVICE } from '../upgrade-advice.ts';
import { bitnamiVolume } from '../vendor-volumes.ts';

/** Version 3 gets its directory from an option. */
const directoryOf = (major: number) => ({ 1: '/var/lib/influxdb', 2: '/var/lib/influxdb2' })[major];

export const INFLUXDB: Database = {
  name: 'InfluxDB',
  image: /^influxdb$/,
  files: {
    names: ['influxd.bolt', 'influxd.sqlite', 'meta.db', '*.wal', '*.tsm'],
    alwaysWrites: true,
    directories: { official: directoryOf, Bitnami: '/bitnami/influxdb' },
    sources: {
      official: ['influxdata/influxdata-docker', 'influxdb/{1.12,2.4}/Dockerfile'],
      Bitnami: ['bitnami/containers', 'bitnami/influxdb/2/debian-12/Dockerfile'],
    },
    volume: directoryOf,
    vendorVolumes: [bitnamiVolume('influxdb', '2', '/bitnami/influxdb')],
  },
  versions: { digits: 1, opens: 'none', latest: '2', advice: DUMP_ADVICE },
  protocol: {
    name: 'influxdb',
    ports: [8086],
    hasCommonPort: true,
    portName: /^(api|http|influxdb)$/,
    // Later versions have organizations and tokens.
    notIn: /:(?!v?1\.)/,
    users: ['admin'],
    http: {
      prepare: [{ request: 'POST /query?q=CREATE+DATABASE+ordinal_check' }],
      // Each point uses its ID as its timestamp, so no point overwrites another.
      write: { request: 'POST /write?db=ordinal_check', body: 'ids id="id-$ID" $ID' },
      read: { request: 'GET /query?db=ordinal_check&epoch=ns&q=SELECT+id+FROM+ids' },
      ids: '"id-(\\d+)"',
      isStandalone: true,
    },
  },
  peers: { stored: false },
  dumpedBy: /influxd?\W+backup/,
};
