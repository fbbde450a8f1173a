// The steps for Redis and its relatives, with or without Sentinel.
import type { DatabaseSteps } from '../steps.ts';
import { checkIgnoredDump } from './check-ignored-dump.ts';
import { findSentinel } from './find-sentinel.ts';
import { redisContainersOf, saveIfNeeded } from './needed-saves.ts';
import { pauseWrites } from './pause-writes.ts';
import { tieBySentinel } from './tie-by-sentinel.ts';

export const REDIS_STEPS: DatabaseSteps = {
  saving: { serversOf: redisContainersOf, save: saveIfNeeded },
  pauseWrites,
  findWatcher: findSentinel,
  beforeRestore: checkIgnoredDump,
  tieToOriginal: tieBySentinel,
};
