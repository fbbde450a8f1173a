// The program: `run`, `manifests`, `chart` and `image`. See `node dist/main.js --help`.
import { runOperator } from 'ordinalset/program';
import { operator } from './operator.ts';

await runOperator(operator);
