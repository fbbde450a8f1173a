import { expect, test } from 'vitest';
import { serverFlags } from './process-settings.ts';

test.for([
  [1, 1],
  [2, 1],
  [4, 3],
  [32, 4],
])('of %i cores the helpers of the server may use %i', ([cores, helpers]) => {
  expect(serverFlags(cores)).toEqual([`--v8-pool-size=${helpers}`]);
});
