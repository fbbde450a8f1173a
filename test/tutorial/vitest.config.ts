import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    include: ['test/tutorial/*.test.ts'],
    globalSetup: ['test/support/run-folder/global-setup.ts'],
    testTimeout: 900_000,
    hookTimeout: 300_000,
  },
});
