// The scenarios that run.mjs has selected. With `--jobs`, this file runs once for each cluster.
import { divideAmongClusters } from '../scenarios/balance.ts';
import { selectRuns, type Selection } from '../scenarios/catalog.ts';
import { startEmbeddedCluster } from '../scenarios/embedded-cluster.ts';
import { defineSuite } from '../scenarios/suite.ts';
import { openRealCluster, startRealCluster } from './real-cluster.ts';

const options = JSON.parse(process.env['SCENARIO_OPTIONS'] ?? '') as Selection & {
  /** One for each cluster. */
  directories: string[];
  isRunning: boolean;
};
const job = Number(process.env['SCENARIO_JOB']);
const directory = options.directories[job]!;

function start() {
  if (options.cluster === 'embedded') return startEmbeddedCluster();
  return options.isRunning ? openRealCluster(directory) : startRealCluster(directory);
}

const parts = divideAmongClusters(selectRuns(options), options.directories.length);
if (parts[job]?.length) defineSuite(start, parts[job], options.cluster);
