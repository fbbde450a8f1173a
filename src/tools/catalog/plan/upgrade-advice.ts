// The upgrade advice that several databases share.

export const DUMP_ADVICE =
  'Dump the data with the old version, and load it into the new one on an empty PVC.';
export const STEPWISE_ADVICE =
  'Upgrade through each series in turn, as its release notes describe.';
export const REINDEX_ADVICE = `Reindex the indices that earlier series have created. ${STEPWISE_ADVICE}`;
export const BACKUP_ADVICE = 'Take a backup first.';
