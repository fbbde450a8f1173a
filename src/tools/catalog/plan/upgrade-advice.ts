// The upgrade advice that several databases share.

export const DUMP =
  'Dump the data with the old version, and load it into the new one on an empty PVC.';
export const STEPWISE_ADVICE =
  'Upgrade through each series in turn, as its release notes describe.';
export const REINDEX = `Reindex the indices that earlier series have created. ${STEPWISE_ADVICE}`;
export const BACKUP = 'Take a backup first.';
