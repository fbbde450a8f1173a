// InfluxDB.
import type { Database } from '../database.ts';
import { DUMP } from '../upgrade-advice.ts';

export const INFLUXDB: Database = {
  name: 'InfluxDB',
  image: /^influxdb$/,
  versions: { digits: 1, opens: 'none', latest: '2', advice: DUMP },
};
