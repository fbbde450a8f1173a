// The page and its backend agree on when a volume counts as almost full.

export const HIGH_PERCENT = 85;
