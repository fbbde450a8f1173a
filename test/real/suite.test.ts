// The scenarios that run.mjs has selected.
import { selectRuns, type Selection } from '../scenarios/catalog.ts';
import { startEmbeddedCluster } from '../scenarios/embedded-cluster.ts';
import { defineSuite } from '../scenarios/suite.ts';
import { openRealCluster } from './real-cluster.ts';

const options = JSON.parse(process.env['SCENARIO_OPTIONS'] ?? '') as Selection & {
  directory: string;
};

defineSuite(
  () => (options.cluster === 'real' ? openRealCluster(options.directory) : startEmbeddedCluster()),
  selectRuns(options),
  options.cluster,
);
