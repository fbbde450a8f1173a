// ECK has no object for a backup. Elasticsearch takes snapshots by itself.
import { OPERATED_KINDS } from '../../../../catalog/plan/operated-volumes.ts';
import type { DoubtfulBackup } from '../source.ts';
import { operatorSource } from './operator-source.ts';

const INVISIBLE: DoubtfulBackup = {
  doubt: 'Elasticsearch may take snapshots, which only its own API shows (GET _slm/policy).',
  proof: 'absent',
};

export const eck = operatorSource({
  kinds: [OPERATED_KINDS.eck],
  index: () => ({ of: () => [INVISIBLE] }),
});
