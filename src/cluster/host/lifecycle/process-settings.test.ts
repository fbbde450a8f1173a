import { expect, test } from 'vitest';
import { serverV8Flags } from './process-settings.ts';

test.for([
  [1, 1],
  [2, 1],
  [4, 3],
  [32, 4],
])('with %i cores, the V8 thread pool size is %i', ([cores, helpers]) => {
  expect(serverV8Flags(cores)).toEqual([`--v8-pool-size=${helpers}`]);
});
