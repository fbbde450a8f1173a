// The steps for PostgreSQL, with or without Patroni.
import { patroniRecordsAmong } from '../../catalog/plan/patroni-records.ts';
import type { DatabaseSteps } from '../steps.ts';
import { checkPatroni } from './check-patroni.ts';
import {
  isConfigurationRecord,
  synchronousMembersIn,
  WITHOUT_DATABASE,
} from './patroni-records.ts';
import { patroniStateElsewhere } from './patroni-state.ts';
import { primaryHostsOf } from './primary-hosts.ts';
import { recoveryWaitsOf } from './recovery-wait.ts';

export const POSTGRESQL_STEPS: DatabaseSteps = {
  beforeRefresh: checkPatroni,
  primaryHostsOf,
  recoveryWaits: recoveryWaitsOf,
  records: {
    among: patroniRecordsAmong,
    elsewhere: patroniStateElsewhere,
    patchInCopy: (record) => (isConfigurationRecord(record) ? WITHOUT_DATABASE : undefined),
    membersWithAllWrites: synchronousMembersIn,
    annotationsForOnly: (leader) => ({ leader }),
  },
};
