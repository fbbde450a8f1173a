import { defineConfig } from 'vitest/config';

export default defineConfig({
  json: { namedExports: false },
  test: {
    include: ['test/wear/wear.test.ts'],
    globalSetup: ['test/support/run-folder/global-setup.ts'],
    testTimeout: 1_800_000,
    // The built package is not transformed, which would slow its API server down.
    server: { deps: { external: [/\/dist\//] } },
  },
});
