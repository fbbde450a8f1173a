import { defineConfig } from 'vitest/config';

export default defineConfig({
  json: { namedExports: false },
  test: {
    include: ['test/check/suite.test.ts'],
    globalSetup: ['test/support/run-folder/global-setup.ts'],
    testTimeout: 1_900_000,
    hookTimeout: 900_000,
    reporters: ['verbose'],
  },
});
