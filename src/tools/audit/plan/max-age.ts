// The default limit for the age of a backup.

/** A daily backup may take two hours longer than the one before. */
export const MAX_AGE_HOURS = 26;
