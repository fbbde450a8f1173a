import { defineConfig } from 'vitest/config';
import ordinary from '../../../vitest.config.ts';

// The settings of `npm test`, with one project. Its tests leave nothing to clean up.
export default defineConfig({
  ...ordinary,
  test: {
    ...ordinary.test,
    globalSetup: [],
    projects: [{ extends: true, test: { name: 'a', include: ['test/support/skips/*-suite.ts'] } }],
  },
});
