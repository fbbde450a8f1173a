// The steps for Redis and its relatives, with or without Sentinel.
import type { DatabaseSteps } from '../steps.ts';
import { redisContainersOf, saveIfNeeded } from './needed-saves.ts';
import { pauseWrites } from './pause-writes.ts';

export const REDIS_STEPS: DatabaseSteps = {
  saving: { serversOf: redisContainersOf, save: saveIfNeeded },
  pauseWrites,
};
