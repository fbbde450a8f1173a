// The finalizer with which `ordinal restore --ordinal` keeps a member down while its data is
// replaced.
export const RESTORE_FINALIZER = 'ordinal.dev/restore';
