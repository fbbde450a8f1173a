// The program that action.yml runs with `command: lint`.
import { fileURLToPath } from 'node:url';
import { lintPullRequest } from './lint-pull-request.ts';
import { workflowCommand } from './workflow-commands.ts';

const print = (text: string) => void process.stdout.write(text);
const ordinal = fileURLToPath(new URL('ordinal.cjs', import.meta.url));

lintPullRequest({ environment: process.env, ordinal, print }).then(
  (code) => (process.exitCode = code),
  (error: unknown) => {
    print(workflowCommand('error', error instanceof Error ? error.message : String(error)));
    process.exitCode = 2;
  },
);
