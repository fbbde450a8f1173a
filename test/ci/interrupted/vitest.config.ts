import { defineConfig } from 'vitest/config';
import ordinary from '../../../vitest.config.ts';

// The settings of `npm test`, with one project.
export default defineConfig({
  ...ordinary,
  test: {
    ...ordinary.test,
    projects: [{ extends: true, test: { name: 'a', include: ['test/ci/interrupted/*-suite.ts'] } }],
  },
});
