import { defineConfig } from 'vitest/config';

export default defineConfig({
  json: { namedExports: false },
  test: {
    include: ['test/real/suite.test.ts'],
    // Scenarios mostly wait. More of them at once would starve the kubelets on two cores.
    maxConcurrency: 8,
    env: { ORDINAL_MIN_READY: '3s' },
    reporters: ['verbose'],
  },
});
