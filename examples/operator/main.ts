// Runs the operator against the cluster of kubectl, or prints its manifests: see `--help`.
import { runOperator } from 'ordinalset/program';
import { redisOperator } from './operator.ts';

await runOperator(redisOperator);
