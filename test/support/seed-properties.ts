// Gives property tests the same cases in every run. `.ci/run --full` chooses another seed.
import fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env['TEST_SEED'] ?? 1) });
