import { defineConfig } from 'vitest/config';

export default defineConfig({
  json: { namedExports: false },
  test: {
    include: ['test/databases/move/*.test.ts'],
    fileParallelism: false,
    globalSetup: ['test/support/run-folder/global-setup.ts'],
    expect: { poll: { timeout: 20_000 } },
    testTimeout: 1_800_000,
    hookTimeout: 120_000,
    reporters: ['verbose'],
  },
});
