// Runs the operator in the current kubectl context, or prints its manifests. See `--help`.
import { runOperator } from 'ordinalset/program';
import { redisOperator } from './operator.ts';

await runOperator(redisOperator);
