import { defineConfig } from 'vitest/config';

export default defineConfig({
  json: { namedExports: false },
  test: {
    include: ['test/installs/installed-suite.ts'],
    globalSetup: ['test/support/run-folder/global-setup.ts'],
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
});
