import { defineConfig } from 'vitest/config';

export default defineConfig({
  json: { namedExports: false },
  test: {
    include: ['test/databases/cassandra/*.test.ts'],
    globalSetup: ['test/support/run-folder/global-setup.ts'],
    fileParallelism: false,
    // Each step builds on the one before, and starts several JVMs.
    bail: 1,
    testTimeout: 1_800_000,
    hookTimeout: 1_800_000,
    reporters: ['verbose'],
  },
});
