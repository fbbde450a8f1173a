// Vitest starts the largest files first, but a table is a small file that takes minutes.
import { BaseSequencer, type TestSpecification } from 'vitest/node';

export const longestFirst = (paths: readonly string[]) =>
  class extends BaseSequencer {
    override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
      const rank = ({ moduleId }: TestSpecification) =>
        paths.some((path) => moduleId.endsWith(path)) ? 0 : 1;
      return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
    }
  };
