// Finds changes to the storage of a database's custom resource that its operator cannot carry out.
import type { Rule } from '../change.ts';
import { fieldProblems } from '../operated-changes.ts';

export const operatorStorageRule: Rule = (change) =>
  fieldProblems(change, ['shrinks', 'changes', 'is-removed']);
